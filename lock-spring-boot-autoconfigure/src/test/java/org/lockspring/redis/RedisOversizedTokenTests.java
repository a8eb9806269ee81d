package org.lockspring.redis;

import java.time.Duration;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockBackend;
import org.lockspring.fencing.OversizedTokenContract;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@UsesServer("redis")
class RedisOversizedTokenTests extends OversizedTokenContract {

	private final LettuceConnectionFactory connections = Connections.lettuce(RedisServer.shared());

	private final RedisLockBackend backend = new RedisLockBackend(this.connections, Duration.ofDays(7), "redis");

	@Override
	protected LockBackend backend() {
		return this.backend;
	}

	@Override
	protected long largestRaise() {
		return (1L << 52) - 1;
	}

	@AfterEach
	void disconnect() {
		this.backend.close();
		this.connections.destroy();
	}

	@Test
	void counterAtTheMaximumIsRefusedUntilItIsRemoved() {
		long before = nextToken();
		String counter = lockName() + ":fence";
		RedisServer.shared().command("SET", counter, String.valueOf(Long.MAX_VALUE));
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(this::nextToken)
			.withMessageContainingAll("fence counter", "remove the key");
		RedisServer.shared().command("DEL", counter);
		assertThat(nextToken()).isGreaterThan(before).isLessThan(largestRaise());
	}

}
