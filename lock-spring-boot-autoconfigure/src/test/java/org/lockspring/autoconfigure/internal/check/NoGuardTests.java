package org.lockspring.autoconfigure.internal.check;

import example.unguarded.Bookings;
import example.unguarded.Carts;
import example.unguarded.Exports;
import example.unguarded.Prices;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.autoconfigure.LocalLockAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** The beans are outside this package, because its classes read tokens. */
@Tag("extended")
@UsesServer("redis")
class NoGuardTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, LocalLockAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues("spring.application.name=bookings", "spring.data.redis.port=" + RedisServer.shared().port())
		.withBean(Bookings.class);

	@Test
	void tokensThatNothingCanCheckStopTheStart() {
		this.application.run((context) -> assertThat(context).getFailure()
			.isInstanceOf(InvalidLockDefinitionException.class)
			.hasMessageContainingAll("Bookings#book", "nothing checks their fencing tokens", "lock.intended.no-guard"));
	}

	@ParameterizedTest
	@ValueSource(classes = { Carts.class, Prices.class, Exports.class })
	void applicationThatReadsTokensStarts(Class<?> bean) {
		this.application.withBean(bean).run((context) -> assertThat(context).hasNotFailed());
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.fencing.http.hosts=localhost", "lock.enabled=false",
			"lock.efficiency.backend=memory lock.correctness.backend=memory", "lock.intended.no-guard=Bookings#book" })
	void senderTestOrDeclaredMethodStarts(String properties) {
		this.application.withPropertyValues(properties.split(" ")).run((context) -> assertThat(context).hasNotFailed());
	}

}
