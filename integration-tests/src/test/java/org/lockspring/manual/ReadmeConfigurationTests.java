package org.lockspring.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.CurrentLock;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.testing.Manual;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The README's {@code application.yml} must not harm the rest of an application. */
@Tag("slow")
class ReadmeConfigurationTests {

	private final String yaml = Manual.readmeYaml();

	/** In a properties file, such a comment would become part of the value. */
	@Test
	void noCommentFollowsAValue() {
		assertThat(this.yaml).contains("namespace:").doesNotContainPattern("\\S +#");
	}

	@Test
	@UsesServer({ "redis", "postgresql" })
	@ExtendWith(OutputCaptureExtension.class)
	void firstLockNeedsNoTableAndDrawsNoWarning(@TempDir Path directory, CapturedOutput output) throws IOException {
		Path file = Files.writeString(directory.resolve("application.yml"), Manual.readmeYamlBlocks().get(0));
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		try (RedisServer redis = RedisServer.start();
				ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class,
						ExampleApplication.class, Shipping.class)
					.web(WebApplicationType.NONE)
					.run("--spring.config.location=" + file.toUri(), "--spring.data.redis.port=" + redis.port(),
							"--spring.datasource.url=" + database.getUrl(),
							"--spring.datasource.username=" + database.getUser(),
							// The README's timeout would assert a speed
							"--spring.data.redis.timeout=1m")) {
			assertThat(context.getBean(Shipping.class).ship(7)).isEqualTo("shop:{order:7}");
			assertThat(new JdbcTemplate(database)
				.queryForList("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")).isEmpty();
		}
		assertThat(output.getAll().lines()).noneMatch((line) -> line.contains(" WARN ") || line.contains(" ERROR "));
	}

	@Test
	@Tag("alone")
	@UsesServer("redis")
	void streamListenerSurvivesPollsWithoutAMessage(@TempDir Path directory) throws IOException {
		Path file = Files.writeString(directory.resolve("application.yml"), this.yaml);
		// Redis ends a poll at its next tick, so a late one decides the race with the
		// timeout
		try (RedisServer redis = RedisServer.start("hz 3");
				ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
					.web(WebApplicationType.NONE)
					.run("--spring.config.location=" + file.toUri(), "--spring.data.redis.port=" + redis.port())) {
			var container = StreamMessageListenerContainer.create(context.getBean(RedisConnectionFactory.class));
			List<Map<String, String>> received = new CopyOnWriteArrayList<>();
			var subscription = container.receive(StreamOffset.fromStart("orders"),
					(message) -> received.add(message.getValue()));
			container.start();
			try {
				await().during(Duration.ofSeconds(7)).until(subscription::isActive);
				redis.command("XADD", "orders", "*", "id", "1");
				await().untilAsserted(() -> assertThat(received).containsExactly(Map.of("id", "1")));
			}
			finally {
				container.stop();
			}
		}
	}

	static class Shipping {

		@Transactional
		@DistributedLock("order:#{#id}")
		public String ship(long id) {
			return CurrentLock.lease().name();
		}

	}

	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, LockAutoConfiguration.class })
	static class Application {

	}

}
