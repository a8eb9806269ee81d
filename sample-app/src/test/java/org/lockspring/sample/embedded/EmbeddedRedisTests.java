package org.lockspring.sample.embedded;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

import io.lettuce.core.RedisClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

@Tag("extended")
class EmbeddedRedisTests {

	private final int port = FreePort.find();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withUserConfiguration(EmbeddedRedisConfiguration.class)
		.withPropertyValues("ledger.embedded-redis-port=" + this.port, "spring.datasource.url=jdbc:h2:mem:ledger",
				"ledger.embedded-redis-directory=target/redis/" + UUID.randomUUID());

	@Test
	void startsIfNoAddressIsSet() {
		this.runner.withPropertyValues("spring.data.redis.timeout=1s").run((context) -> {
			assertThat(context).hasSingleBean(EmbeddedRedis.class);
			assertThat(context.getBean(EmbeddedRedis.class).toString()).startsWith("started ");
		});
		assertThat(isFree()).isTrue();
	}

	@Test
	void staysAwayIfAnAddressIsSet() {
		this.runner.withPropertyValues("spring.data.redis.host=localhost")
			.run((context) -> assertThat(context).doesNotHaveBean(EmbeddedRedis.class));
		this.runner.withPropertyValues("spring.data.redis.cluster.nodes=localhost:7000")
			.run((context) -> assertThat(context).doesNotHaveBean(EmbeddedRedis.class));
	}

	@Test
	void joinsTheOneThatRunsAndLeavesItRunning() throws IOException {
		try (EmbeddedRedis first = new EmbeddedRedis(this.port)) {
			assertThat(first.toString()).startsWith("started ");
			try (EmbeddedRedis second = new EmbeddedRedis(this.port)) {
				assertThat(second.toString()).startsWith("joined ");
			}
			assertThat(isFree()).isFalse();
		}
		assertThat(isFree()).isTrue();
	}

	@Test
	void keepsItsDataOnlyIfItHasADirectory(@TempDir Path parent) throws IOException {
		Path directory = parent.resolve("with a space");
		assertThat(incrementOnNewServer(directory)).isEqualTo(1);
		assertThat(incrementOnNewServer(directory)).isEqualTo(2);
		assertThat(incrementOnNewServer(null)).isEqualTo(1);
		assertThat(incrementOnNewServer(null)).isEqualTo(1);
	}

	private long incrementOnNewServer(Path directory) throws IOException {
		try (EmbeddedRedis redis = new EmbeddedRedis(this.port, directory);
				RedisClient client = RedisClient.create("redis://127.0.0.1:" + redis.getStandalone().getPort())) {
			return client.connect().sync().incr("counter");
		}
	}

	@Test
	void namesTheDirectoryThatItCannotRead(@TempDir Path directory) throws IOException {
		Files.writeString(directory.resolve("appendonly.aof"), "damaged\n");
		assertThatIOException().isThrownBy(() -> new EmbeddedRedis(this.port, directory).close())
			.withMessageContaining("delete " + directory);
	}

	@Test
	void failsIfSomethingElseListens() throws IOException {
		// Nobody accepts the connections that are tried until the server has ended
		try (ServerSocket other = new ServerSocket(this.port, 1000, InetAddress.getLoopbackAddress())) {
			assertThatIOException().isThrownBy(() -> new EmbeddedRedis(other.getLocalPort()))
				.withMessageContaining("is port " + this.port + " in use?");
		}
	}

	private boolean isFree() {
		try (ServerSocket socket = new ServerSocket(this.port, 1, InetAddress.getLoopbackAddress())) {
			return socket.isBound();
		}
		catch (IOException ex) {
			return false;
		}
	}

}
