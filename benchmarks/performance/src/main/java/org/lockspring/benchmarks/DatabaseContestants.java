package org.lockspring.benchmarks;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.provider.mongo.MongoLockProvider;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.core.io.ClassPathResource;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** The libraries that keep locks in a database, each with its default connections. */
enum DatabaseContestants {

	EFFICIENCY("EFFICIENCY"), SHEDLOCK("ShedLock"), REGISTRY("JdbcLockRegistry");

	private final String title;

	DatabaseContestants(String title) {
		this.title = title;
	}

	String title() {
		return this.title;
	}

	boolean supports(DatabaseLocks database) {
		return this != REGISTRY || database.isSql();
	}

	/** Connect an instance. Its connections end with the process. */
	Instance start(DatabaseLocks database, String url, int redisPort) {
		return switch (this) {
			case EFFICIENCY -> ours(database, url, redisPort);
			case SHEDLOCK -> shedLock(database.isSql() ? shedLockTable(pool(url))
					: new MongoLockProvider(new SimpleMongoClientDatabaseFactory(url).getMongoDatabase()));
			case REGISTRY -> registry(database, pool(url));
		};
	}

	private static Instance ours(DatabaseLocks database, String url, int redisPort) {
		SpringApplicationBuilder application = database.isSql()
				? OurLocks.application(LockingAccountApplication.class, redisPort, Contestants.TTL)
					.properties("spring.datasource.url=" + url, "lock.tables.initialize=always",
							"lock.efficiency.backend=jdbc")
				: OurLocks.application(LockingApplication.class, redisPort, Contestants.TTL)
					.properties("lock.efficiency.backend=mongodb")
					.initializers((context) -> context.getBeanFactory().registerSingleton("mongo", mongo(url)));
		LockTemplate template = application.run("--lock.correctness.backend=${lock.efficiency.backend}")
			.getBean(LockTemplate.class);
		return (key, body) -> template.tryExecute(LockRequest.of(key).withWaitTime(Duration.ZERO), (lease) -> {
			body.run();
			return true;
		}).isPresent();
	}

	private static MongoDatabaseFactory mongo(String url) {
		return new SimpleMongoClientDatabaseFactory(url);
	}

	private static DataSource pool(String url) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(url);
		return pool;
	}

	private static LockProvider shedLockTable(DataSource pool) {
		JdbcTemplate jdbc = new JdbcTemplate(pool);
		jdbc.execute(
				"CREATE TABLE IF NOT EXISTS shedlock (name VARCHAR(64) PRIMARY KEY, lock_until TIMESTAMP(6) NOT NULL, "
						+ "locked_at TIMESTAMP(6) NOT NULL, locked_by VARCHAR(255) NOT NULL)");
		return new JdbcTemplateLockProvider(
				JdbcTemplateLockProvider.Configuration.builder().withJdbcTemplate(jdbc).usingDbTime().build());
	}

	private static Instance shedLock(LockProvider provider) {
		return (key, body) -> {
			Optional<SimpleLock> lock = provider
				.lock(new LockConfiguration(Instant.now(), key, Contestants.TTL, Duration.ZERO));
			if (lock.isPresent()) {
				body.run();
				lock.get().unlock();
			}
			return lock.isPresent();
		};
	}

	private static Instance registry(DatabaseLocks database, DataSource pool) {
		ResourceDatabasePopulator tables = new ResourceDatabasePopulator(new ClassPathResource(
				"org/springframework/integration/jdbc/schema-" + database.name().toLowerCase(Locale.ROOT) + ".sql"));
		// The second instance finds the tables
		tables.setContinueOnError(true);
		tables.execute(pool);
		DefaultLockRepository repository = new DefaultLockRepository(pool);
		repository.setTransactionManager(new JdbcTransactionManager(pool));
		repository.afterPropertiesSet();
		repository.afterSingletonsInstantiated();
		JdbcLockRegistry registry = new JdbcLockRegistry(repository, Contestants.TTL);
		return (key, body) -> {
			Lock lock = registry.obtain(key);
			if (!lock.tryLock()) {
				return false;
			}
			try {
				body.run();
				return true;
			}
			finally {
				lock.unlock();
			}
		};
	}

	/** A library as one process uses it. */
	interface Instance {

		/** Run a body under a lock, and return whether the lock was free. */
		boolean tryLocked(String key, Runnable body);

	}

}
