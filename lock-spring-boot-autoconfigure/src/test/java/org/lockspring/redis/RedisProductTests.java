package org.lockspring.redis;

import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

@UsesServer("redis")
class RedisProductTests extends RedisProductContract {

	@Override
	RedisServer start(String... configuration) {
		return RedisServer.start(configuration);
	}

}
