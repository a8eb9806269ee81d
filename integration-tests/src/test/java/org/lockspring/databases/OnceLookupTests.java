package org.lockspring.databases;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import org.hibernate.Session;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRun;
import org.lockspring.LockUnavailableException;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

/** One query finds a duplicate of {@code forever}, where its transaction would agree. */
@Tag("slow")
class OnceLookupTests {

	@Test
	void oneQueryFindsADuplicateOnH2() {
		Statements statements = new Statements();
		DataSource database = new DriverManagerDataSource("jdbc:h2:mem:once-lookup;DB_CLOSE_DELAY=-1");
		try (Instance instance = new Instance(Disguise.pool(database, statements), "memory")) {
			instance.methods().once("first", Methods.NOTHING);
			instance.methods().once("second", Methods.NOTHING);
			statements.clear();
			duplicate(instance, "second");
			assertThat(statements.all()).filteredOn((sql) -> sql.contains("lock_run")).hasSize(1);
		}
	}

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
				tenant.methods().once(newKey(), Methods.NOTHING);
				assertRuns(tenant, key);
			}
		}

		@Test
		void initializerOfEntityManagersCanChooseTheSchema() {
			this.observer.execute("CREATE SCHEMA south; CREATE TABLE south.lock_run (LIKE lock_run INCLUDING ALL)");
			String key = done();
			HikariDataSource pool = Instance.pool(this.database, 4);
			pool.setSchema("public");
			try (Instance tenant = new Instance(pool, "memory", JpaUsers.PROPERTY, "lock.intended.shared-once-key=*")) {
				this.observer.execute("CREATE TABLE south.lock_fence (LIKE lock_fence INCLUDING ALL)");
				tenant.get(JpaTransactionManager.class)
					.setEntityManagerInitializer(
							(entities) -> entities.unwrap(Session.class).doWork((held) -> held.setSchema("south")));
				tenant.methods().once(newKey(), Methods.NOTHING);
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
				routed.methods().once(newKey(), Methods.NOTHING);
				assertRuns(routed, done());
			}
		}

		@Test
		void refusedLookupIsNotSentAgain() {
			AtomicInteger refusals = new AtomicInteger();
			HikariDataSource pool = Disguise.pool(this.database, (call) -> {
				if (call.getMethod().getName().equals("prepareStatement")
						&& call.getArguments()[0].toString().startsWith("SELECT r.*")) {
					refusals.incrementAndGet();
					throw new SQLException("The statement is not allowed", "42000");
				}
				return call.proceed();
			});
			try (Instance filtered = new Instance(pool, "memory")) {
				String key = done();
				for (int i = 0; i < 3; i++) {
					assertThat(duplicate(filtered, key).key()).isEqualTo(key);
				}
				assertThat(refusals).hasValue(1);
			}
		}

		@Test
		void lookupOutlastsAMissingTable() {
			String key = done();
			this.observer.execute("ALTER TABLE public.lock_run RENAME TO missing");
			Throwable failure = catchThrowable(() -> this.instance.methods().once(key, Methods.NOTHING));
			this.observer.execute("ALTER TABLE missing RENAME TO lock_run");
			assertThat(failure).isInstanceOf(LockUnavailableException.class).hasMessageContaining("is missing");
			assertThat(requestsOfDuplicate(this.instance, key)).hasSize(1);
		}

		@Test
		void duplicateIsOneQueryWithJpa() {
			try (Instance jpa = new Instance(Instance.pool(this.requests.database(), 4), "memory", JpaUsers.PROPERTY,
					"lock.intended.shared-once-key=*")) {
				String key = done();
				JpaUsers.Jobs jobs = jpa.get(JpaUsers.Jobs.class);
				assertThat(this.requests.of(4, (request) -> true,
						() -> jobs.request(() -> assertThatExceptionOfType(WorkAlreadyDoneException.class)
							.isThrownBy(() -> jobs.once(key, Methods.NOTHING)))))
					.hasSize(1);
			}
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDb {

		MySql() {
			super(Engine.MYSQL);
		}

		@Test
		void duplicateIsOneQueryBehindDruidsWall() throws SQLException {
			DruidDataSource druid = new DruidDataSource();
			druid.setUrl(this.requests.database().getUrl());
			druid.setUsername(this.database.getUsername());
			druid.setPassword(this.database.getPassword());
			druid.setFilters("wall");
			try (Instance walled = new Instance(DruidDataSource.class, druid, "memory")) {
				assertThat(requestsOfDuplicate(walled, done())).hasSize(1);
			}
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

		@Test
		void recordOnAReplicaIsNotTrusted() {
			String key = done();
			// The setting does not apply to an administrator
			this.observer.execute("SET GLOBAL read_only = ON");
			try {
				assertThat(requestsOfDuplicate(this.instance, key))
					.anyMatch((request) -> request.contains("INTO lock_run"));
			}
			finally {
				this.observer.execute("SET GLOBAL read_only = OFF");
			}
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

		Requests requests;

		Instance instance;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplication() {
			this.requests = closeAtTheEnd(new Requests(this));
			this.instance = closeAtTheEnd(new Instance(Instance.pool(this.requests.database(), 4), "memory"));
			done();
		}

		/** Return a key whose work is done. */
		String done() {
			String key = newKey();
			this.instance.methods().once(key, Methods.NOTHING);
			// Each instance has tokens of its own
			this.observer.update("DELETE FROM lock_fence");
			return key;
		}

		List<String> requestsOfDuplicate(Instance caller, String key) {
			return this.requests.of(5, (request) -> true, () -> duplicate(caller, key));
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
		void duplicateIsOneQueryEvenOnAnInstanceThatHasNeverDoneTheWork() {
			String key = done();
			try (Instance other = new Instance(Instance.pool(this.requests.database(), 4), "memory")) {
				LockRun fromTransaction = duplicate(other, key);
				assertThat(requestsOfDuplicate(other, key)).singleElement().asString().contains("SELECT r.*");
				assertThat(duplicate(other, key)).isEqualTo(fromTransaction);
				assertThat(other.reports()).isEmpty();
			}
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
