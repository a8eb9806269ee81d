package org.lockspring.databases;

import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockActuatorAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockR2dbcAutoConfiguration;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** An application that uses a database through R2DBC. */
final class ReactiveInstance implements AutoCloseable {

	static final Duration PATIENCE = Duration.ofSeconds(30);

	final ConnectionPool pool;

	final DatabaseClient client;

	final Methods methods;

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	/**
	 * Start an application.
	 * @param options the query of the R2DBC URL; may be empty
	 * @param beans further classes to register
	 */
	ReactiveInstance(DriverManagerDataSource database, String options, List<Class<?>> beans, String... properties) {
		this(database, options, UnaryOperator.identity(), beans, properties);
	}

	/** Start an application whose pool gets its connections from a wrapped driver. */
	ReactiveInstance(DriverManagerDataSource database, String options, UnaryOperator<ConnectionFactory> wrapper,
			List<Class<?>> beans, String... properties) {
		String password = database.getPassword();
		String user = database.getUsername() + ((password == null || password.isEmpty()) ? "" : ":" + password);
		String url = database.getUrl()
			.replaceFirst("[?].*", "")
			.replace("jdbc:", "r2dbc:")
			.replace("//", "//" + user + "@");
		this.pool = new ConnectionPool(
				ConnectionPoolConfiguration.builder(wrapper.apply(ConnectionFactories.get(url + options)))
					.initialSize(0)
					.build());
		this.client = DatabaseClient.create(this.pool);
		TestPropertyValues
			.of(LongTtl.PROPERTY, "lock.namespace=app", "lock.correctness.backend=memory",
					"lock.efficiency.backend=memory", "lock.intended.unused-token=ReactiveInstance.Methods#facade")
			.and(properties)
			.applyTo(this.context);
		this.context.registerBean(ConnectionFactory.class, () -> this.pool);
		this.context.register(Methods.class);
		beans.forEach(this.context::register);
		this.context.register(Configurations
			.getClasses(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
					LockFencingAutoConfiguration.class, LockR2dbcAutoConfiguration.class,
					LockActuatorAutoConfiguration.class, TransactionAutoConfiguration.class)));
		this.context.refresh();
		this.methods = this.context.getBean(Methods.class);
	}

	<T> T get(Class<T> type) {
		return this.context.getBean(type);
	}

	/** Read the first account, and write it back with one more. */
	Mono<Void> deposit() {
		return this.client.sql("SELECT balance FROM account WHERE id = 1")
			.mapValue(Integer.class)
			.one()
			.flatMap((balance) -> this.client.sql("UPDATE account SET balance = :balance WHERE id = 1")
				.bind("balance", balance + 1)
				.then());
	}

	@Override
	public void close() {
		this.context.close();
		this.pool.dispose();
	}

	static class Methods {

		@Transactional
		public <T> Mono<T> unlocked(Mono<T> work) {
			return work;
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public <T> Mono<T> inner(Mono<T> work) {
			return work;
		}

		@Transactional
		@DistributedLock(key = "#{#keys}")
		public <T> Mono<T> efficient(List<String> keys, Mono<T> work) {
			return work;
		}

		@Transactional
		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS)
		public <T> Mono<T> correct(List<String> keys, Mono<T> work) {
			return work;
		}

		@Transactional(isolation = Isolation.REPEATABLE_READ)
		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS)
		public <T> Mono<T> snapshot(List<String> keys, Mono<T> work) {
			return work;
		}

		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS)
		public <T> Mono<T> facade(List<String> keys, Mono<T> work) {
			return work;
		}

	}

}
