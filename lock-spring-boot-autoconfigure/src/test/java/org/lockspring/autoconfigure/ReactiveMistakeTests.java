package org.lockspring.autoconfigure;

import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.micrometer.context.ContextRegistry;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** Reactive methods that would write unfenced, or lock in another database. */
@Tag("extended")
@UsesServer("h2")
class ReactiveMistakeTests {

	private final ApplicationContextRunner r2dbc = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockFencingAutoConfiguration.class, LockR2dbcAutoConfiguration.class,
				TransactionAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory",
				"lock.tables.initialize=always")
		.withBean(ConnectionFactory.class,
				() -> ConnectionFactories.get("r2dbc:h2:mem:///" + UUID.randomUUID() + "?options=DB_CLOSE_DELAY=-1"));

	private final ApplicationContextRunner router = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
		.withBean("tenants", DataSource.class, ReactiveMistakeTests::router)
		.withBean(Reports.class);

	@Test
	void methodWithoutATransactionStopsTheStart() {
		this.r2dbc.withBean(Untransacted.class)
			.withBean(Transacted.class)
			.withBean(Reports.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("2 mistakes", "Untransacted#save", "Untransacted#supporting",
						"Add @Transactional", "TransactionalOperator",
						"add 'ReactiveMistakeTests.Untransacted#save' to lock.intended.unused-token"));
	}

	@Test
	void declaredMethodSenderOrAnotherGuardStarts() {
		ApplicationContextRunner application = this.r2dbc.withBean(Untransacted.class);
		Stream.of(application.withPropertyValues("lock.intended.unused-token=ReactiveMistakeTests.Untransacted#*"),
				application.withPropertyValues("lock.fencing.http.hosts=localhost"),
				application.withBean(FencingGuard.class, () -> (resource, token) -> {
				}))
			.forEach((each) -> each
				.run((context) -> assertThat(context.getBean(Untransacted.class).save().block()).isTrue()));
	}

	@Test
	void propertyCreatesTheTableWithItsConfiguredName() {
		this.r2dbc.withBean(Transacted.class)
			.withPropertyValues("lock.tables.schema=public", "lock.tables.prefix=app_lock_")
			.run((context) -> {
				assertThat(context.getBean(Transacted.class).save().block()).isTrue();
				assertThat(DatabaseClient.create(context.getBean(ConnectionFactory.class))
					.sql("SELECT * FROM app_lock_fence")
					.fetch()
					.all()
					.count()
					.block()).isPositive();
			});
		this.r2dbc.withBean(Transacted.class)
			.withPropertyValues("lock.tables.schema=absent")
			.run((context) -> assertThatException().isThrownBy(context.getBean(Transacted.class).save()::block)
				.withMessageContaining("absent"));
	}

	@Test
	void tableIsNotCreatedWithoutTheProperty() {
		this.r2dbc.withBean(Transacted.class)
			.withPropertyValues("lock.tables.initialize=never")
			.run((context) -> assertThatException().isThrownBy(context.getBean(Transacted.class).save()::block)
				.withMessageContaining("is missing"));
	}

	@Test
	void routerNeedsAnAccessorForTheTenant() {
		this.router.run((context) -> assertThat(context).getFailure()
			.hasMessageContainingAll("Reports#write", "ThreadLocalAccessor", "@LockDataSource"));
		// The tenant may be in Spring Security's context
		this.router.withPropertyValues("spring.reactor.context-propagation=auto")
			.run((context) -> assertThat(context).hasNotFailed());
		ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", new ThreadLocal<String>());
		try {
			this.router.run((context) -> assertThat(context.getBean(Reports.class).write().block()).isTrue());
		}
		finally {
			ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
		}
	}

	@Test
	void locksThatAreNotInTheRouterNeedNoAccessor() {
		Stream
			.of(this.router.withUserConfiguration(OneDatabase.class),
					this.router.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=jdbc"))
			.forEach((each) -> each
				.run((context) -> assertThat(context.getBean(Reports.class).write().block()).isTrue()));
	}

	private static DataSource router() {
		IsolationLevelDataSourceRouter router = new IsolationLevelDataSourceRouter();
		router.setTargetDataSources(Map.of());
		router.setDefaultTargetDataSource(database());
		return router;
	}

	private static DataSource database() {
		return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
	}

	static class OneDatabase {

		@Bean(defaultCandidate = false)
		@LockDataSource
		DataSource lockDataSource() {
			return database();
		}

	}

	static class Untransacted {

		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		public Mono<Boolean> save() {
			return Mono.just(true);
		}

		@Transactional(propagation = Propagation.SUPPORTS)
		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		public Mono<Boolean> supporting() {
			return Mono.just(true);
		}

	}

	@Transactional
	static class Transacted {

		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		public Mono<Boolean> save() {
			return Mono.just(true);
		}

	}

	static class Reports {

		@DistributedLock("report")
		public Mono<Boolean> write() {
			return Mono.just(true);
		}

	}

}
