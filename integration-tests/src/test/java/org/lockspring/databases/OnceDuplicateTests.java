package org.lockspring.databases;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRun;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

/** Only a record that the transaction of the run would find makes a call a duplicate. */
@Tag("slow")
class OnceDuplicateTests {

	private static LockRun duplicate(Instance instance, String key) {
		Throwable refusal = catchThrowable(() -> instance.methods().once(key, Methods.NOTHING));
		assertThat(refusal).isInstanceOf(WorkAlreadyDoneException.class);
		return ((WorkAlreadyDoneException) refusal).getRun();
	}

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Test
		void listenerCanChooseTheSchemaOfTheTransaction() {
			this.observer.execute("CREATE SCHEMA north; CREATE TABLE north.lock_run (LIKE lock_run INCLUDING ALL)");
			String key = done();
			try (Instance tenant = new Instance(Instance.pool(this.database, 4), "memory")) {
				tenant.get(ConfigurableTransactionManager.class).addListener(new TransactionExecutionListener() {

					@Override
					public void afterBegin(TransactionExecution transaction, Throwable failure) {
						tenant.jdbc().execute("SET LOCAL search_path = north, public");
					}

				});
				assertRuns(tenant, key);
			}
		}

		@Test
		void routerCanChooseAnotherDatabaseForTheTransaction() {
			DriverManagerDataSource other = createDatabase();
			new Instance(Instance.pool(other, 4), "memory").close();
			AbstractRoutingDataSource router = new AbstractRoutingDataSource() {

				@Override
				protected Object determineCurrentLookupKey() {
					return TransactionSynchronizationManager.isActualTransactionActive();
				}

			};
			router.setTargetDataSources(Map.of(false, this.database, true, other));
			router.afterPropertiesSet();
			LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(router);
			try (Instance routed = new Instance(DataSource.class, lazy, "memory")) {
				assertRuns(routed, done());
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

	abstract static class InnoDb extends Contract {

		InnoDb(Engine engine) {
			super(engine);
		}

		@ParameterizedTest
		@ValueSource(strings = { "TRANSACTION_READ_UNCOMMITTED", "TRANSACTION_REPEATABLE_READ" })
		void runThatHasEndedButRollsBackDoesNotCount(String isolation) {
			HikariDataSource pool = Instance.pool(this.database, 4);
			pool.setTransactionIsolation(isolation);
			try (Instance rival = new Instance(pool, "memory")) {
				duplicate(rival, done());
				String key = newKey();
				Holder ending = this.callers.hold((pause) -> this.instance.methods()
					.once(key, () -> TransactionSynchronizationManager
						.registerSynchronization(new TransactionSynchronization() {

							@Override
							public void beforeCommit(boolean readOnly) {
								pause.run();
							}

						})));
				Caller second = this.callers.start(() -> assertRuns(rival, key));
				Callers.soon().until(() -> second.isDone() || !this.observer.queryForList("""
						SELECT 1 FROM information_schema.processlist
						WHERE db = DATABASE() AND id <> CONNECTION_ID() AND info LIKE '%INSERT%'""").isEmpty());
				ending.rollBack();
				second.assertSucceeds();
			}
		}

	}

	abstract static class Contract extends DatabaseFixture {

		Instance instance;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplication() {
			this.instance = start("memory");
		}

		/** Return a key whose work is done. */
		String done() {
			String key = newKey();
			this.instance.methods().once(key, Methods.NOTHING);
			// Each instance has tokens of its own
			this.observer.update("DELETE FROM lock_fence");
			return key;
		}

		void assertRuns(Instance caller, String key) {
			AtomicInteger runs = new AtomicInteger();
			caller.methods().once(key, runs::incrementAndGet);
			assertThat(runs).hasValue(1);
		}

		private void forget(String key) {
			assertThat(this.observer.update("DELETE FROM lock_run WHERE name = ?", name(key))).isOne();
		}

		private static String name(String key) {
			return Instance.NAMESPACE + ":{" + key + "}";
		}

		@Test
		void busyLockIsReportedAlthoughTheWorkIsDone() {
			String key = done();
			Holder holder = this.callers.hold((pause) -> this.instance.methods().now(key, pause));
			this.callers.start(() -> this.instance.methods().once(key, Methods.NOTHING))
				.assertFailsWith(LockNotAcquiredException.class);
			holder.commit();
		}

		@Test
		void workIsRepeatedAfterItsFailureAndAfterItsRecordIsDeleted() {
			String failed = newKey();
			assertThatIllegalStateException().isThrownBy(() -> this.instance.methods().once(failed, () -> {
				throw new IllegalStateException();
			}));
			Callers.soon()
				.until(() -> !this.observer.queryForList("SELECT 1 FROM lock_run WHERE name = ?", name(failed))
					.isEmpty());
			assertRuns(this.instance, failed);

			String key = done();
			duplicate(this.instance, key);
			forget(key);
			assertRuns(this.instance, key);
		}

		@Test
		void latestPeriodicRunPrecedesTheRecordOfForever() {
			String key = done();
			for (String month : List.of("01", "02", "03")) {
				String begin = "2026-" + month + "-01T00:00:00Z";
				this.observer.update("INSERT INTO lock_run VALUES (?, ?, '2999-01-01T00:00:00Z', ?, 'old', ?, 0)",
						name(key), begin, month.equals("03") ? "MISSED" : "COMMITTED", begin);
			}
			assertThat(duplicate(this.instance, key).period()).isEqualTo("2026-02-01T00:00:00Z");
		}

		@Test
		void recordInTheSnapshotOfTheCallerIsNotTrusted() {
			String key = done();
			TransactionTemplate caller = new TransactionTemplate(this.instance.get(PlatformTransactionManager.class));
			caller.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
			caller.executeWithoutResult((status) -> {
				this.instance.balance(1);
				this.callers.complete(() -> forget(key));
				assertRuns(this.instance, key);
			});
		}

	}

}
