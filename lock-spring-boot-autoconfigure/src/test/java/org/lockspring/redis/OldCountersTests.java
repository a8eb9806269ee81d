package org.lockspring.redis;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The counters that released locks leave in Redis. */
@Tag("slow")
@UsesServer("redis")
class OldCountersTests {

	private static final LockRequest REQUEST = LockRequest.of("k")
		.withMode(LockMode.CORRECTNESS)
		.withWaitTime(Duration.ofMinutes(1));

	private final RedisServer server = RedisServer.start("appendonly yes", "appendfsync always");

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, LockAutoConfiguration.class,
				LockFencingAutoConfiguration.class))
		.withUserConfiguration(Guard.class)
		.withPropertyValues("spring.data.redis.port=" + this.server.port(), "lock.namespace=shop", LongTtl.PROPERTY,
				"lock.redis.fence-retention=2s", "lock.on-mistake=fail", "lock.correctness.unmet-assumptions=fail");

	@AfterEach
	void stop() {
		this.server.close();
	}

	@Test
	void tokensIncreaseAfterTheCounterHasExpiredUnderALockAndWithoutOne() {
		this.application.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			locks.execute(REQUEST, (lease) -> {
				long held = lease.fencingToken().value();
				CheckedThread next = new CheckedThread(() -> {
					long handedOver = token(locks);
					assertThat(handedOver).isGreaterThan(held);
					awaitExpiry();
					assertThat(token(locks)).isGreaterThan(handedOver);
				});
				next.start();
				awaitExpiry();
				return next;
			}).assertSucceeds();
		});
	}

	@Test
	void counterThatIsAheadOfTheClockIsHealedAgainAfterItHasExpired() {
		this.application.withPropertyValues("lock.fencing.heal=true").run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			long ahead = token(locks) + Duration.ofDays(1).toNanos() / 1000;
			context.getBean(RedisFencingGuard.class).claim("shop:{k}", new FencingToken(ahead, "before"));
			long healed = token(locks);
			awaitExpiry();
			assertThat(List.of(ahead, healed, token(locks))).isSorted().doesNotHaveDuplicates();
		});
	}

	private void awaitExpiry() {
		await().until(() -> this.server.command("KEYS", "*:fence").equals(List.of()));
	}

	private static long token(LockTemplate locks) {
		return locks.execute(REQUEST, (lease) -> lease.fencingToken().value());
	}

	static class Guard {

		@Bean
		RedisFencingGuard guard(RedisConnectionFactory connections) {
			return new RedisFencingGuard(connections);
		}

	}

}
