package org.lockspring.autoconfigure;

import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
class RedisChoiceTests {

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
	void redissonWithoutAStarterLeavesTheLocksInTheDatabase() {
		assertBackend(this.withRedisson.withClassLoader(new FilteredClassLoader("org.springframework.data.redis")),
				"jdbc");
	}

	@Test
	void starterMovesTheLocksToRedis() {
		assertBackend(this.withRedisson.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port()), "redis");
	}

	@Test
	void oneOfSeveralFactoriesMustBeMarked() {
		ApplicationContextRunner one = withFactory(this.withDatabase, "cache");

		assertBackend(withFactory(one, "sessions"), "jdbc");
		assertBackend(one.withUserConfiguration(Marked.class), "redis");
	}

	@Test
	void factoryNeedsSpringBootsModule() {
		ApplicationContextRunner one = withFactory(this.withDatabase, "cache");

		assertBackend(one.withClassLoader(new FilteredClassLoader(DataRedisAutoConfiguration.class.getPackageName())),
				"jdbc");
		assertBackend(one, "redis");
	}

	private static ApplicationContextRunner withFactory(ApplicationContextRunner runner, String name) {
		return runner.withBean(name, LettuceConnectionFactory.class, RedisChoiceTests::factory);
	}

	private static LettuceConnectionFactory factory() {
		return new LettuceConnectionFactory("127.0.0.1", RedisServer.shared().port());
	}

	private static void assertBackend(ApplicationContextRunner runner, String backend) {
		runner.run((context) -> {
			assertThat(context.getBean(LockBackends.class).efficiency().name()).isEqualTo(backend);
			context.getBean(LockTemplate.class).execute(LockRequest.of("k"), (lease) -> null);
			assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
		});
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
