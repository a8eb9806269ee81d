package org.lockspring.databases;

import java.util.List;
import java.util.Objects;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockActuatorAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.observation.LockObservations;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** One instance of an ordinary JDBC application with {@link Methods}. */
final class Instance implements AutoCloseable {

	static final String NAMESPACE = "bank";

	static final String NO_TAKEOVERS = "lock.fencing.jdbc.terminate-stale-transactions=false";

	private final DataSource pool;

	private final ConfigurableApplicationContext context;

	/**
	 * Start an application that creates its tables.
	 * @param pool its pool, which it closes
	 * @param backend the backend for CORRECTNESS
	 */
	Instance(HikariDataSource pool, String backend, String... properties) {
		this(HikariDataSource.class, pool, backend, properties);
	}

	<P extends DataSource> Instance(Class<P> type, P pool, String backend, String... properties) {
		this.pool = pool;
		this.context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
			.initializers((created) -> ((GenericApplicationContext) created).registerBean("database", type, () -> pool))
			.properties("spring.main.banner-mode=off", "lock.namespace=" + NAMESPACE, LongTtl.PROPERTY,
					"lock.efficiency.backend=memory", "lock.correctness.backend=" + backend,
					"lock.tables.initialize=always", sharing(pool), "management.endpoints.web.exposure.include=locks",
					"management.endpoint.locks.show-keys=always")
			.properties(properties)
			.run();
	}

	/** A test shares its pool only on purpose, with a subclass as {@link #sharedPool}. */
	private static String sharing(DataSource pool) {
		return "lock.intended.shared-pool=" + (pool.getClass().isAnonymousClass() ? "jdbc" : "");
	}

	/** Return a pool that connects on demand. */
	static HikariDataSource pool(DriverManagerDataSource database, int size) {
		return configure(new HikariDataSource(), database, size);
	}

	/**
	 * Return a pool from which the library can derive none, so that it shares this one.
	 */
	static HikariDataSource sharedPool(DriverManagerDataSource database, int size) {
		return configure(new HikariDataSource() {
		}, database, size);
	}

	private static HikariDataSource configure(HikariDataSource pool, DriverManagerDataSource database, int size) {
		pool.setJdbcUrl(database.getUrl());
		pool.setUsername(database.getUsername());
		pool.setPassword(database.getPassword());
		pool.setMaximumPoolSize(size);
		pool.setMinimumIdle(0);
		return pool;
	}

	<T> T get(Class<T> type) {
		return this.context.getBean(type);
	}

	Methods methods() {
		return get(Methods.class);
	}

	JdbcTemplate jdbc() {
		return get(JdbcTemplate.class);
	}

	HikariDataSource dataSource() {
		return (HikariDataSource) this.pool;
	}

	/** Run code under a CORRECTNESS lock, without a transaction. */
	void fenced(String key, Runnable work) {
		get(LockTemplate.class).executeWithoutResult(LockRequest.of(key).withMode(LockMode.CORRECTNESS),
				(lease) -> work.run());
	}

	void inTransaction(Runnable work) {
		new TransactionTemplate(get(PlatformTransactionManager.class)).executeWithoutResult((status) -> work.run());
	}

	/**
	 * Remove a lock from the store, which a holder on another instance does not notice.
	 */
	void expire(String key) {
		HeldLocks stored = new HeldLocks(get(LockBackends.class), get(LockSettings.class));
		assertThat(stored.release(key, stored.find(key).orElseThrow().owner())).isTrue();
	}

	/** Return the callers that wait for a lock. */
	List<LocalLock> waiters() {
		return get(LockTemplate.class).locks().stream().filter((lock) -> lock.owner() == null).toList();
	}

	/** Return the mistakes, and those that are only suspected. */
	List<String> reports() {
		return LockMistakes.of(this.context)
			.listWithSuspected()
			.stream()
			.map((mistake) -> mistake.statement() + ". " + mistake.remedy())
			.toList();
	}

	int balance(int account) {
		return Objects
			.requireNonNull(jdbc().queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, account));
	}

	/** Read a balance and write it back, which loses updates without a lock. */
	void increment(int account) {
		jdbc().update("UPDATE account SET balance = ? WHERE id = ?", balance(account) + 1, account);
	}

	/** Change a balance without a query, so that InnoDB takes no snapshot. */
	void add(int account, int amount) {
		jdbc().update("UPDATE account SET balance = balance + ? WHERE id = ?", amount, account);
	}

	@Override
	public void close() {
		this.context.close();
	}

	@ImportAutoConfiguration({ AopAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
			TransactionAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
			DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
			LockActuatorAutoConfiguration.class })
	static class Application {

		@Bean
		Methods methods() {
			return new Methods();
		}

		@Bean
		SimpleMeterRegistry meters() {
			return new SimpleMeterRegistry();
		}

		@Bean
		LockObservations observations(SimpleMeterRegistry meters) {
			ObservationRegistry registry = ObservationRegistry.create();
			registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
			return new LockObservations(registry, null);
		}

	}

}
