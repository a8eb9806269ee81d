package org.lockspring.redis;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("redis-current")
class CurrentRedisGuardedResourceTests extends RedisGuardedResourceTests {

	private RedisServer server;

	@Override
	RedisServer server() {
		this.server = RedisServer.start(InstalledServer.REDIS_CURRENT);
		return this.server;
	}

	@AfterAll
	void stop() {
		this.server.close();
	}

}
