package org.lockspring.autoconfigure;

import java.util.List;
import java.util.UUID;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.redis.RedisFencingGuard;
import org.lockspring.sql.SqlDialect;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Applications whose database, HSQLDB, has no built-in dialect. */
class OtherDatabaseTests {

	private final ApplicationContextRunner contextRunner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockFencingAutoConfiguration.class,
				LockAnnotationAutoConfiguration.class, AopAutoConfiguration.class, DataSourceAutoConfiguration.class,
				JdbcTemplateAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
				TransactionManagerCustomizationAutoConfiguration.class, TransactionAutoConfiguration.class))
		.withPropertyValues("spring.datasource.url=jdbc:hsqldb:mem:" + UUID.randomUUID(), "lock.namespace=app",
				"lock.efficiency.backend=memory", "lock.correctness.backend=memory");

	private final ApplicationContextRunner withDialect = this.contextRunner.withBean(SqlDialect.class,
			() -> SqlDialect.standard("HSQL Database Engine"));

	@Test
	void applicationThatNeedsNoTableStartsAndGetsNone() {
		this.contextRunner.withBean(Report.class).run((context) -> {
			assertThat(context.getBean(Report.class).print()).isTrue();
			assertThat(tables(context)).isEmpty();
		});
	}

	@Test
	void correctnessIsRefusedWithBothRemedies() {
		this.contextRunner.withBean(Orders.class)
			.run((context) -> assertThat(context).getFailure()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.hasMessageContainingAll("lock.fencing.jdbc.enabled=false",
						"SqlDialect.standard(\"HSQL Database Engine\")"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void dialectBeanServesAllTables(String backend) {
		this.withDialect.withPropertyValues("lock.correctness.backend=" + backend)
			.withBean(Orders.class)
			.run((context) -> {
				Orders orders = context.getBean(Orders.class);
				orders.ship();
				assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(orders::ship);
				for (String table : backend.equals("jdbc") ? List.of("lock_entry", "lock_run", "lock_fence")
						: List.of("lock_entry", "lock_run")) {
					assertThat(context.getBean(JdbcTemplate.class).queryForList("SELECT * FROM " + table)).as(table)
						.isNotEmpty();
				}
			});
	}

	@Test
	void applicationStartsAgainAlthoughTheScriptsFailForExistingTables() {
		ApplicationContextRunner application = this.withDialect.withPropertyValues("lock.correctness.backend=jdbc")
			.withBean(Orders.class);
		application.run((context) -> context.getBean(Orders.class).ship());
		application.run((context) -> assertThatExceptionOfType(WorkAlreadyDoneException.class)
			.isThrownBy(context.getBean(Orders.class)::ship));
	}

	@Test
	@UsesServer("redis")
	void withoutTheJdbcGuardOnlyRedisIsFenced() {
		RedisServer redis = RedisServer.shared();
		this.contextRunner.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("lock.fencing.jdbc.enabled=false", "lock.correctness.backend=redis",
					"lock.intended.unguarded-transaction=*Stock#fill", "spring.data.redis.host=" + redis.host(),
					"spring.data.redis.port=" + redis.port())
			.withUserConfiguration(GuardedRedis.class)
			.withBean(Stock.class)
			.run((context) -> {
				assertThat(context).doesNotHaveBean(JdbcFencingGuard.class);
				String item = UUID.randomUUID().toString();
				context.getBean(Stock.class).fill(item);
				assertThat(context.getBean(StringRedisTemplate.class).opsForValue().get(item)).isEqualTo("full");
				assertThat(tables(context)).isEmpty();
			});
	}

	private static List<String> tables(ApplicationContext context) {
		return context.getBean(JdbcTemplate.class)
			.queryForList("SELECT table_name FROM information_schema.tables WHERE table_schema = 'PUBLIC'",
					String.class);
	}

	static class Report {

		@DistributedLock(key = "report")
		public boolean print() {
			return true;
		}

	}

	static class Orders {

		@Transactional
		@DistributedLock(key = "order", mode = LockMode.CORRECTNESS, once = "forever")
		public void ship() {
		}

	}

	static class Stock {

		private final RedisFencingGuard guard;

		Stock(RedisFencingGuard guard) {
			this.guard = guard;
		}

		@Transactional
		@DistributedLock(key = "stock:#{#item}", mode = LockMode.CORRECTNESS)
		public void fill(String item) {
			this.guard.writes().set(item, "full");
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class GuardedRedis {

		@Bean
		RedisFencingGuard redisFencingGuard(RedisConnectionFactory connectionFactory) {
			return new RedisFencingGuard(connectionFactory);
		}

	}

}
