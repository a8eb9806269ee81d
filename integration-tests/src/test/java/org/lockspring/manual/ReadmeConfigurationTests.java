package org.lockspring.manual;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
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
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/** The README's {@code application.yml} must not harm the rest of an application. */
@Tag("slow")
class ReadmeConfigurationTests {

	private final String yaml = Manual.readmeYaml();

	/** In a properties file, such a comment would become part of the value. */
	@Test
	void noCommentFollowsAValue() {
		assertThat(this.yaml).contains("lock.").doesNotContainPattern("\\S +#");
	}

	@Test
	@UsesServer({ "redis", "postgresql" })
	@ExtendWith(OutputCaptureExtension.class)
	void firstLockNeedsNoPropertyOrTableAndDrawsNoWarning(CapturedOutput output) {
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		try (RedisServer redis = RedisServer.start();
				ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class,
						ExampleApplication.class, Shipping.class)
					.web(WebApplicationType.NONE)
					.run("--spring.config.name=none", "--spring.data.redis.port=" + redis.port(),
							"--spring.datasource.url=" + database.getUrl(),
							"--spring.datasource.username=" + database.getUser(),
							// The default timeout would assert a speed
							"--spring.data.redis.timeout=2m")) {
			assertThat(context.getBean(Shipping.class).ship(7)).isEqualTo("application:{order:7}");
			assertThat(new JdbcTemplate(database)
				.queryForList("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")).isEmpty();
		}
		assertThat(output.getAll().lines()).noneMatch((line) -> line.contains(" WARN ") || line.contains(" ERROR "));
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
