package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.once.LockRuns;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/** An open-in-view persistence context keeps its connection after the first query. */
@Tag("slow")
@UsesServer("postgresql")
class OpenInViewQueueTests extends DatabaseFixture {

	OpenInViewQueueTests() {
		super(Engine.POSTGRESQL);
	}

	@Test
	void requestWithTheLastConnectionDoesNotQueueBehindACallerThatNeedsIt() {
		Methods otherInstance = start("transaction").methods();
		HikariDataSource pool = Instance.pool(this.database, 1);
		pool.setConnectionTimeout(Callers.PATIENCE.multipliedBy(3).toMillis());
		application(pool).run((context) -> {
			Methods methods = context.getBean(Methods.class);
			Holder holder = this.callers.hold((pause) -> otherInstance.waiting("k", pause));
			Holder request = this.callers.hold((pause) -> inView(context, (entities) -> {
				try (Stream<?> open = entities.createNativeQuery("SELECT balance FROM account").getResultStream()) {
					assertThat(open.iterator().hasNext()).isTrue();
					pause.run();
					methods.waiting("k", Methods.NOTHING);
				}
			}));
			assertThat(pool.getHikariPoolMXBean().getActiveConnections()).as("kept by the request").isEqualTo(1);
			Caller job = this.callers.start(() -> methods.waiting("k", Methods.NOTHING));
			Callers.soon().until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 1);
			holder.commit();
			request.commit();
			job.assertSucceeds();
		});
	}

	/** Each of them begins a transaction before it learns which key is busy. */
	@Test
	void requestsForSeveralKeysShareOneConnection() {
		Methods otherInstance = start("transaction").methods();
		HikariDataSource pool = Instance.pool(this.database, 8);
		application(pool).run((context) -> {
			Methods methods = context.getBean(Methods.class);
			Holder holder = this.callers.hold((pause) -> otherInstance.waiting("k", pause));
			List<Caller> requests = Stream
				.generate(() -> this.callers
					.start(() -> inView(context, (entities) -> methods.waitingForBoth(newKey(), "k", Methods.NOTHING))))
				.limit(6)
				.toList();
			Callers.soon().until(() -> context.getBean(LockTemplate.class).locks().size() == 12);
			awaitWaiting(requests);
			Callers.soon().until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 1);
			holder.commit();
			requests.forEach(Caller::assertSucceeds);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void onceNeedsNoSecondConnectionBesideTheIdleOneOfItsRequest(String backend) {
		start(backend); // creates the tables
		HikariDataSource pool = Instance.pool(this.database, 1);
		pool.setConnectionTimeout(Callers.PATIENCE.dividedBy(2).toMillis());
		application(pool).withPropertyValues("lock.correctness.backend=" + backend).run((context) -> {
			String key = newKey();
			inView(context, (entities) -> {
				entities.createNativeQuery("SELECT balance FROM account").getResultList();
				assertThat(pool.getHikariPoolMXBean().getActiveConnections()).as("kept by the request").isEqualTo(1);
				context.getBean(Methods.class).daily(key, Methods.NOTHING);
				entities.createNativeQuery("SELECT balance FROM account").getResultList();
				assertThat(context.getBean(LockRuns.class).findLast("daily:" + key)).isPresent();
			});
		});
	}

	@Test
	void releaseOnASharedPoolNeedsNoSecondConnection() throws SQLException {
		start("jdbc"); // creates the tables
		HikariDataSource pool = Instance.sharedPool(this.database, 2);
		pool.setConnectionTimeout(Callers.PATIENCE.dividedBy(2).toMillis());
		try (Connection otherRequest = pool.getConnection()) {
			application(pool).withPropertyValues("lock.correctness.backend=jdbc", "lock.intended.shared-pool=jdbc")
				.run((context) -> {
					String key = newKey();
					inView(context, (entities) -> {
						context.getBean(Methods.class).now(key, Methods.NOTHING);
						assertThat(this.observer.queryForList(
								"SELECT name FROM lock_entry WHERE name LIKE ? "
										+ "AND expires_at > EXTRACT(EPOCH FROM CLOCK_TIMESTAMP()) * 1000000",
								"%{" + key + "}"))
							.isEmpty();
					});
				});
		}
	}

	private static ApplicationContextRunner application(HikariDataSource pool) {
		LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
		factory.setDataSource(pool);
		factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		factory.setPackagesToScan(OpenInViewQueueTests.class.getPackageName());
		factory.afterPropertiesSet();
		EntityManagerFactory entities = factory.getObject();
		return new ApplicationContextRunner().withUserConfiguration(Instance.Application.class)
			.withBean(HikariDataSource.class, () -> pool)
			.withBean(EntityManagerFactory.class, () -> entities)
			.withBean(JpaTransactionManager.class, () -> new JpaTransactionManager(entities))
			.withPropertyValues("lock.namespace=" + Instance.NAMESPACE, "lock.efficiency.backend=memory",
					"lock.correctness.backend=transaction");
	}

	private static void inView(ApplicationContext context, Consumer<EntityManager> request) {
		EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
		try (EntityManager entities = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
			try {
				request.accept(entities);
			}
			finally {
				TransactionSynchronizationManager.unbindResource(factory);
			}
		}
	}

}
