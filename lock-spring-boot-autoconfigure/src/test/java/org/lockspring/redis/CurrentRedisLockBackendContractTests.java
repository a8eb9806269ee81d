package org.lockspring.redis;

import java.time.Duration;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.lockspring.LockBackendContract;
import org.lockspring.backend.LockBackend;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

@Tag("slow")
@UsesServer("redis-current")
class CurrentRedisLockBackendContractTests extends LockBackendContract {

	private static RedisServer server;

	private static LettuceConnectionFactory connections;

	private static RedisLockBackend backend;

	@BeforeAll
	static void start() {
		server = RedisServer.start(InstalledServer.REDIS_CURRENT);
		connections = Connections.lettuce(server);
		backend = new RedisLockBackend(connections, Duration.ofDays(7), "redis");
	}

	@AfterAll
	static void stop() {
		backend.close();
		connections.destroy();
		server.close();
	}

	@Override
	protected LockBackend backend() {
		return backend;
	}

}
