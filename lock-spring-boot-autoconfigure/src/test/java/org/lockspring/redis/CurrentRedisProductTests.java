package org.lockspring.redis;

import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

@UsesServer("redis-current")
class CurrentRedisProductTests extends RedisProductContract {

	@Override
	RedisServer start(String... configuration) {
		return RedisServer.start(InstalledServer.REDIS_CURRENT, configuration);
	}

}
