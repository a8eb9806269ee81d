package org.lockspring.shedlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.autoconfigure.LockAdapterAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The rolling deployments that docs/guide/migration.md describes, with instances of two
 * versions side by side.
 */
@Tag("extended")
class RollingDeploymentTests {

	private static final int ROUNDS = 5;

	private final ExecutorService threads = Executors.newCachedThreadPool();

	@Test
	@UsesServer("redis")
	void jobRunsOnceEachTimeWithLocksInRedis() throws Exception {
		RedisServer.shared().flush();
		deploy(RedisLocks.class, "spring.data.redis.port=" + RedisServer.shared().port());
	}

	@Test
	@UsesServer("postgresql")
	void jobRunsOnceEachTimeWithLocksInTheDatabase() throws Exception {
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		new JdbcTemplate(database).execute("""
				CREATE TABLE shedlock(name VARCHAR(64) PRIMARY KEY, lock_until TIMESTAMP NOT NULL,
				locked_at TIMESTAMP NOT NULL, locked_by VARCHAR(255) NOT NULL)""");
		deploy(JdbcLocks.class, "spring.datasource.url=" + database.getURL(),
				"spring.datasource.username=" + database.getUser(), "spring.datasource.password=postgres",
				"lock.efficiency.backend=jdbc", "lock.correctness.backend=jdbc", "lock.tables.initialize=always");
	}

	/**
	 * Replace the instances twice.
	 * @param oldLocks has the LockProvider bean of the old instances
	 */
	private void deploy(Class<?> oldLocks, String... properties) throws Exception {
		String[] compatible = StringUtils.addStringToArray(properties, "lock.shedlock.compatible=true");
		try (ConfigurableApplicationContext first = start(properties, oldLocks);
				ConfigurableApplicationContext second = start(compatible, oldLocks, NewLocks.class);
				ConfigurableApplicationContext alsoSecond = start(compatible, oldLocks, NewLocks.class);
				ConfigurableApplicationContext third = start(properties, NewLocks.class)) {
			for (int i = 0; i < ROUNDS; i++) {
				assertThat(runs(first, second, alsoSecond)).as("runs during the first deployment").isOne();
			}
			for (int i = 0; i < ROUNDS; i++) {
				assertThat(runs(second, alsoSecond, third)).as("runs during the second deployment").isOne();
			}
		}
		finally {
			this.threads.shutdownNow();
		}
	}

	private static ConfigurableApplicationContext start(String[] properties, Class<?>... locks) {
		return new SpringApplicationBuilder(Application.class).sources(locks)
			.web(WebApplicationType.NONE)
			.logStartupInfo(false)
			.properties("spring.application.name=app")
			.properties(properties)
			.run();
	}

	/** Let all instances call the job at once, and return how often it runs. */
	private int runs(ConfigurableApplicationContext... instances) throws Exception {
		for (ConfigurableApplicationContext instance : instances) {
			// The release of the last round may still be on its way
			soon().until(() -> instance.getBeanProvider(LockTemplate.class)
				.stream()
				.allMatch((template) -> template.findHolder("job").isEmpty()));
		}
		Round round = new Round(instances.length);
		List<Future<?>> calls = new ArrayList<>();
		for (ConfigurableApplicationContext instance : instances) {
			Job job = instance.getBean(Job.class);
			calls.add(this.threads.submit(() -> {
				job.run(round);
				round.ended.incrementAndGet();
			}));
		}
		for (Future<?> call : calls) {
			call.get(1, TimeUnit.MINUTES);
		}
		return round.runs.get();
	}

	/** The rounds take less time than the usual pause between two checks. */
	private static ConditionFactory soon() {
		return await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(5));
	}

	private record Round(int calls, AtomicInteger runs, AtomicInteger ended) {

		Round(int calls) {
			this(calls, new AtomicInteger(), new AtomicInteger());
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableSchedulerLock(defaultLockAtMostFor = "10m")
	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, DataSourceAutoConfiguration.class })
	@Import(Job.class)
	static class Application {

	}

	static class Job {

		@SchedulerLock(name = "job")
		public void run(Round round) {
			round.runs.incrementAndGet();
			// Until all other instances have skipped the job, or run it too
			soon().until(() -> round.runs.get() + round.ended.get() >= round.calls);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class RedisLocks {

		@Bean
		LockProvider lockProvider(RedisConnectionFactory connectionFactory) {
			return new RedisLockProvider(connectionFactory);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class JdbcLocks {

		@Bean
		LockProvider lockProvider(DataSource dataSource) {
			return new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
				.withJdbcTemplate(new JdbcTemplate(dataSource))
				.usingDbTime()
				.build());
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ LockAutoConfiguration.class, LockAdapterAutoConfiguration.class })
	static class NewLocks {

	}

}
