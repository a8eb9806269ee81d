package org.lockspring.redis;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.GuardedResourceContract;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Data in Redis that the guard for Redis protects. */
@UsesServer("redis")
@TestInstance(Lifecycle.PER_CLASS)
class RedisGuardedResourceTests extends GuardedResourceContract {

	private LettuceConnectionFactory connections;

	RedisServer server() {
		return RedisServer.shared();
	}

	@BeforeAll
	void connect() {
		this.connections = Connections.lettuce(server());
	}

	@AfterAll
	void disconnect() {
		this.connections.destroy();
	}

	@Override
	protected Resource create() {
		String name = "app:{" + UUID.randomUUID() + "}";
		StringRedisTemplate redis = new StringRedisTemplate(this.connections);
		redis.opsForValue().set(name, "0");
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				RedisFencingGuard guard = new RedisFencingGuard(redis.getRequiredConnectionFactory());
				AtomicLong read = new AtomicLong();
				return List.of(() -> guard.claim(name, token), () -> read.set(number()),
						() -> guard.writes(name, token).set(name, Long.toString(read.get() + 1)));
			}

			@Override
			public long number() {
				return Long.parseLong(redis.opsForValue().get(name));
			}

		};
	}

}
