package org.lockspring.redis;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** A plain server is never taken for a proxy. */
@UsesServer("redis")
class KeylessCommandsTests {

	@ParameterizedTest
	@CsvSource({ "LETTUCE, +time", "LETTUCE, -time", "JEDIS, +time", "JEDIS, -time", "JEDIS, -ping" })
	void refusalIsAResponse(RedisDriver driver, String permission) {
		// Without HELLO, Lettuce needs the probe too
		try (RedisServer server = RedisServer.start("rename-command HELLO \"\"");
				RedisDriver.Process process = driver.process(server.port())) {
			server.command("ACL", "SETUSER", "default", permission);
			assertThat(new KeylessCommands(process.connections()).areDropped()).isFalse();
			assertThat(new KeylessCommands(new UnboundConnectionFactory(process.connections())).areDropped()).isFalse();
		}
	}

	@ParameterizedTest
	@EnumSource
	void outageDecidesNothing(RedisDriver driver) {
		try (RedisServer server = RedisServer.start(); RedisDriver.Process process = driver.process(server.port())) {
			KeylessCommands keyless = new KeylessCommands(process.connections());
			server.kill();
			assertThatExceptionOfType(RuntimeException.class).isThrownBy(keyless::areDropped);
			server.restart();
			assertThat(keyless.areDropped()).isFalse();
		}
	}

}
