package org.lockspring.databases;

import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockRequest;
import org.lockspring.backend.Assumption;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.CurrentPostgresServer;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PgBouncer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** The next holder ends the transaction of a stalled one. */
@Tag("slow")
class StaleTransactionTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends StaleTransactionContract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Test
		void manyKeysDoNotUseUpTheLocksOfTheServer() {
			List<LockRequest> requests = Stream.generate(() -> request(newKey())).limit(40).toList();
			this.stalled.get(LockTemplate.class).executeAll(requests, (lease) -> {
				this.stalled.inTransaction(() -> assertThat(advisoryLocks()).isBetween(1, 60));
				return null;
			});
			assertThat(advisoryLocks()).isZero();
		}

		@Test
		void innerCallbacksLeaveNoLockInTheSession() {
			this.stalled.methods().waitingForBoth(newKey(), newKey(), () -> {
				int marks = advisoryLocks();
				this.stalled.methods()
					.withoutTransaction(() -> innerWithCallback(true, () -> innerWithCallback(true, Methods.NOTHING)));
				assertThat(advisoryLocks()).isEqualTo(marks);
			});
			assertThat(advisoryLocks()).isZero();
		}

		private int advisoryLocks() {
			return this.observer.queryForObject("SELECT COUNT(*) FROM pg_locks JOIN pg_database ON database = oid "
					+ "WHERE locktype = 'advisory' AND datname = current_database()", Integer.class);
		}

		@Test
		void revokedFunctionIsReportedBeforeAnyHolderStalls() {
			Instance restricted = terminating(Instance.pool(newUser(), 2));
			assertThat(assumption(restricted).finding()).isEqualTo(Assumption.Finding.HOLDS);
			this.observer.execute("REVOKE EXECUTE ON FUNCTION pg_terminate_backend FROM PUBLIC");
			try {
				assertThat(assumption(restricted).finding()).isEqualTo(Assumption.Finding.VIOLATED);
				this.observer.execute(assumption(restricted).remedy());
				assertThat(assumption(restricted).finding()).isEqualTo(Assumption.Finding.HOLDS);
			}
			finally {
				this.observer.execute("GRANT EXECUTE ON FUNCTION pg_terminate_backend TO PUBLIC");
			}
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDb {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends InnoDb {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	@Nested
	@UsesServer({ "postgresql", "pgbouncer" })
	class BehindPgBouncer extends TerminationContract {

		BehindPgBouncer() {
			super(Engine.POSTGRESQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return PgBouncer.inFrontOf(PostgresServer.freshDatabase().getDatabaseName());
		}

	}

	@Nested
	@UsesServer("postgresql-oldest")
	class OldestPostgres extends TerminationContract {

		OldestPostgres() {
			super(Engine.POSTGRESQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(new CurrentPostgresServer(InstalledServer.POSTGRESQL_OLDEST)).database();
		}

	}

	@Nested
	@UsesServer("postgresql-current")
	class CurrentPostgres extends TerminationContract {

		CurrentPostgres() {
			super(Engine.POSTGRESQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(new CurrentPostgresServer()).database();
		}

	}

	@Nested
	@UsesServer("mysql-oldest")
	class OldestMySql extends TerminationContract {

		OldestMySql() {
			super(Engine.MYSQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(MySqlServer.startOldest()).freshDatabase();
		}

	}

	@Nested
	@UsesServer("mysql-current")
	class CurrentMySql extends TerminationContract {

		CurrentMySql() {
			super(Engine.MYSQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(MySqlServer.startCurrent()).freshDatabase();
		}

	}

	abstract static class InnoDb extends StaleTransactionContract {

		InnoDb(Engine engine) {
			super(engine);
		}

		@Test
		void holdersAreSparedIfTheirConnectionsReturnToThePoolWithTheCommit() {
			Instance instance = terminating(Instance.pool(this.database, 2));
			inJpaTransaction(instance, "DELAYED_ACQUISITION_AND_HOLD").accept(newKey(), Methods.NOTHING);
			assertThat(assumption(instance).finding()).isEqualTo(Assumption.Finding.HOLDS);

			BiConsumer<String, Runnable> releasing = inJpaTransaction(instance,
					"DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION");
			releasing.accept(newKey(), Methods.NOTHING);
			String key = newKey();
			Callers.Holder holder = stall(key, (pause) -> releasing.accept(key, pause));
			assertRefused(() -> deposit(key));
			holder.rollBack();
			assertThat(assumption(instance).finding()).isEqualTo(Assumption.Finding.VIOLATED);
			assertThat(assumption(instance).remedy()).contains("hibernate.connection.handling_mode");
		}

		private BiConsumer<String, Runnable> inJpaTransaction(Instance instance, String connectionHandling) {
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(instance.dataSource());
			factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			factory.setManagedTypes(PersistenceManagedTypes.of());
			factory.setJpaPropertyMap(Map.of("hibernate.connection.handling_mode", connectionHandling));
			factory.afterPropertiesSet();
			JpaTransactionManager manager = new JpaTransactionManager(closeAtTheEnd(factory.getObject()));
			instance.get(TransactionFence.class).register(manager);
			return (key, work) -> instance.get(LockTemplate.class).execute(request(key), (lease) -> {
				new TransactionTemplate(manager).executeWithoutResult((status) -> work.run());
				return null;
			});
		}

		@Test
		void stalledNeighborBehindAGapLockIsSpared() {
			String neighbor = newKey();
			String key = newKey();
			Callers.Holder holder = stall(neighbor, (pause) -> this.stalled.methods().now(neighbor, () -> {
				this.stalled.jdbc()
					.queryForList("SELECT token FROM lock_fence WHERE resource = ? FOR UPDATE", name(key));
				pause.run();
			}));
			assertRefused(() -> deposit(key));
			holder.commit();
		}

	}

}
