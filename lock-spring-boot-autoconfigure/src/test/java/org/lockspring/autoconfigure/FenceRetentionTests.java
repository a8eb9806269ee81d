package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** The default of {@code lock.redis.fence-retention}. */
@Tag("extended")
@UsesServer("redis")
class FenceRetentionTests {

	@Test
	void counterLastsAnHourAndALongerLockDoesNotNeedIt() {
		RedisServer redis = RedisServer.shared();
		LockRequest request = LockRequest.of("order:" + UUID.randomUUID())
			.withMode(LockMode.CORRECTNESS)
			.withTtl(Duration.ofDays(2));
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, LockAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.port=" + redis.port())
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				long token;
				try (LockLease lease = locks.acquire(request)) {
					token = lease.fencingToken().value();
					assertThat((Long) redis.command("TTL", lease.name() + ":fence")).isBetween(3000L, 3600L);
					// As its expiry does
					redis.command("DEL", lease.name() + ":fence");
					lease.extend(Duration.ofDays(2));
					assertThat(locks.isLocked(request.key())).isTrue();
				}
				try (LockLease next = locks.acquire(request)) {
					assertThat(next.fencingToken().value()).isGreaterThan(token);
				}
			});
	}

}
