package org.lockspring.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockRequest;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.redisson.api.RedissonClient;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/** Applications with a Redis client whose locks are in the database. */
@Tag("extended")
@UsesServer({ "h2", "redis" })
class UnusedRedisTests {

	private final ApplicationContextRunner withDatabase = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
				LockFencingAutoConfiguration.class, LocalLockAutoConfiguration.class))
		.withPropertyValues("lock.on-mistake=fail", "lock.namespace=" + UUID.randomUUID());

	private final ApplicationContextRunner withRedisson = this.withDatabase.withBean("redisson", RedissonClient.class,
			() -> {
				throw new AssertionError("The check must not connect a lazy client");
			}, (definition) -> definition.setLazyInit(true));

	@Test
	void redissonWithoutAStarterIsReportedButFailsNothing() {
		assertThat(reports(this.withRedisson.withClassLoader(new FilteredClassLoader("org.springframework.data.redis")),
				"jdbc"))
			.singleElement()
			.asString()
			.contains("[redisson]", "needs a RedisConnectionFactory", "spring-boot-starter-data-redis",
					"lock.efficiency.backend=jdbc and lock.correctness.backend=jdbc");
	}

	@Test
	void starterMovesTheLocksToRedis() {
		assertThat(reports(this.withRedisson.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port()), "redis")).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "lock.efficiency.backend=jdbc, jdbc", "lock.correctness.backend=jdbc, jdbc",
			"lock.correctness.backend=transaction, jdbc", "lock.enabled=false, memory" })
	void choiceIsNotReported(String property, String backend) {
		assertThat(reports(this.withRedisson.withPropertyValues(property), backend))
			.noneMatch((report) -> report.contains("Redis"));
	}

	@Test
	void clientThatIsOnlyOnTheClassPathIsNotReported() {
		assertThat(reports(this.withDatabase, "jdbc")).isEmpty();
	}

	@Test
	void severalFactoriesAreReportedUntilOneIsMarked() {
		ApplicationContextRunner one = withFactory(this.withDatabase, "cache");
		assertThat(reports(withFactory(one, "sessions"), "jdbc")).singleElement()
			.asString()
			.contains("[cache, sessions]", "@LockRedisConnectionFactory");
		assertThat(reports(one.withUserConfiguration(Marked.class), "redis")).isEmpty();
	}

	@Test
	void factoryIsReportedUntilSpringBootsModuleIsThere() {
		ApplicationContextRunner one = withFactory(this.withDatabase, "cache");
		assertThat(
				reports(one.withClassLoader(new FilteredClassLoader(DataRedisAutoConfiguration.class.getPackageName())),
						"jdbc"))
			.singleElement()
			.asString()
			.contains("Redis module is missing");
		assertThat(reports(one, "redis")).isEmpty();
	}

	private static ApplicationContextRunner withFactory(ApplicationContextRunner runner, String name) {
		return runner.withBean(name, LettuceConnectionFactory.class, UnusedRedisTests::factory);
	}

	private static LettuceConnectionFactory factory() {
		return new LettuceConnectionFactory("127.0.0.1", RedisServer.shared().port());
	}

	private static List<String> reports(ApplicationContextRunner runner, String backend) {
		List<String> reports = new ArrayList<>();
		runner.run((context) -> {
			assertThat(context.getBean(LockBackends.class).efficiency().name()).isEqualTo(backend);
			context.getBean(LockTemplate.class).execute(LockRequest.of("k"), (lease) -> null);
			LockMistakes.of(context).listWithSuspected().forEach((report) -> reports.add(report.toString()));
		});
		return reports;
	}

	@Configuration(proxyBeanMethods = false)
	static class Marked {

		@Bean
		@LockRedisConnectionFactory
		LettuceConnectionFactory sessions() {
			return factory();
		}

	}

}
