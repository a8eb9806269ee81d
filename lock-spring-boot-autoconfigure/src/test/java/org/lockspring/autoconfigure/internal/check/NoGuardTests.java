package org.lockspring.autoconfigure.internal.check;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LocalLockAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.mongodb.FencedDocuments;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.mongodb.core.MongoTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

@Tag("extended")
@UsesServer("redis")
class NoGuardTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, LocalLockAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues("spring.application.name=bookings", "spring.data.redis.port=" + RedisServer.shared().port())
		.withBean(Bookings.class);

	@Test
	void tokensThatAreOnlyReadStopTheStart() {
		this.application.run((context) -> assertThat(context).getFailure()
			.isInstanceOf(InvalidLockDefinitionException.class)
			.hasMessageContainingAll("Bookings#book", "nothing checks their fencing tokens",
					"add 'NoGuardTests.Bookings#book,NoGuardTests.Bookings#cancel' to lock.intended.no-guard"));
	}

	@Test
	void fencedDocumentsCountAsAGuard() {
		this.application.withBean(FencedDocuments.class, () -> new FencedDocuments(mock(MongoTemplate.class)))
			.run((context) -> assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty());
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.fencing.http.hosts=localhost",
			"lock.intended.no-guard=NoGuardTests.Bookings#book,NoGuardTests.Bookings#cancel" })
	void senderOrDeclaredMethodRunsWithoutAReport(String property) {
		this.application.withPropertyValues(property).run((context) -> {
			assertThat(context.getBean(Bookings.class).book()).startsWith("token ");
			assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.enabled=false", "lock.efficiency.backend=memory lock.correctness.backend=memory" })
	void locksInMemoryStart(String properties) {
		this.application.withPropertyValues(properties.split(" ")).run((context) -> assertThat(context).hasNotFailed());
	}

	static class Bookings {

		@DistributedLock(key = "seat", mode = LockMode.CORRECTNESS)
		public String book() {
			return "token " + CurrentLock.fencingToken();
		}

		@DistributedLock(key = "seat", mode = LockMode.CORRECTNESS)
		public void cancel() {
		}

	}

}
