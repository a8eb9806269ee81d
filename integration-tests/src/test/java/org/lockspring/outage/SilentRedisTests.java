package org.lockspring.outage;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ConfigurableApplicationContext;

@Tag("slow")
@UsesServer("redis")
class SilentRedisTests {

	abstract static class Client extends SilentConnectionContract {

		private final String properties;

		private final List<Class<?>> configurations;

		Client(String properties, Class<?>... configurations) {
			this.properties = properties;
			this.configurations = List.of(configurations);
		}

		@Override
		ConfigurableApplicationContext instance() {
			return start(this.configurations,
					Stream.of((this.properties + " port=" + relay(RedisServer.shared().port())).split(" "))
						.map("spring.data.redis."::concat)
						.toArray(String[]::new));
		}

	}

	@Nested
	class Lettuce extends Client {

		Lettuce() {
			super("lettuce.pool.enabled=false", Redis.class);
		}

	}

	@Nested
	class Jedis extends Client {

		Jedis() {
			// On Spring Boot 3.4, each idle connection costs a request
			super("client-type=jedis jedis.pool.max-idle=2", Redis.class);
		}

		@Override
		String advice() {
			return "spring.data.redis.jedis.pool.max-idle=2";
		}

	}

	@Nested
	class Redlock extends SilentConnectionContract {

		private final RedisServers servers = closeAtTheEnd(RedisServers.start(3));

		@Override
		ConfigurableApplicationContext instance() {
			// A busy machine does not keep the default of 100 ms
			return start(List.of(), "lock.redlock.bootstrap=true", "lock.redlock.node-timeout=2s",
					"lock.redlock.nodes=" + this.servers.servers()
						.stream()
						.map((server) -> "redis://127.0.0.1:" + relay(server.port()))
						.collect(Collectors.joining(",")));
		}

	}

}
