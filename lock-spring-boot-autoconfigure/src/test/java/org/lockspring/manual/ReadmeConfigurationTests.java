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
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;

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

	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, LockAutoConfiguration.class })
	static class Application {

	}

}
