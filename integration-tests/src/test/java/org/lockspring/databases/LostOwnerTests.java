package org.lockspring.databases;

import java.sql.Connection;
import java.sql.Savepoint;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockException;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** A borrower loses no update if the claim that it has borrowed is gone. */
@Tag("slow")
class LostOwnerTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Override
		long session(Connection connection) {
			return on(connection).queryForObject("SELECT pg_backend_pid()", Long.class);
		}

		@Override
		void disconnect(long session) {
			this.observer.queryForList("SELECT pg_terminate_backend(?::int, 20000)", session);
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
	@UsesServer("mariadb")
	class MariaDbWithMySqlDriver extends InnoDb {

		MariaDbWithMySqlDriver() {
			super(Engine.MARIADB);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return (DriverManagerDataSource) MariaDbServer.mysqlDriverDataSource();
		}

	}

	abstract static class InnoDb extends Contract {

		InnoDb(Engine engine) {
			super(engine);
		}

		/**
		 * InnoDB keeps the locks of a killed transaction until it has undone all rows.
		 */
		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void ownerThatRollsBackSlowly(boolean inside) {
			this.observer.execute("CREATE TABLE IF NOT EXISTS ballast (id INT)");
			String rows = IntStream.range(0, 7)
				.mapToObj((i) -> "(SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5) t" + i)
				.collect(Collectors.joining(", "));
			Job job = new Job(inside, () -> this.holder.jdbc().update("INSERT INTO ballast SELECT 1 FROM " + rows));
			this.observer.execute("KILL " + job.session);
			if (this.engine == Engine.MYSQL) {
				// It hides the session long before the rollback is over
				Callers.soon()
					.until(() -> this.observer
						.queryForList("SELECT 1 FROM information_schema.processlist WHERE id = ?", job.session)
						.isEmpty());
			}
			// This query waits for the rollback
			assertSerialOrder(job, () -> this.observer.queryForList("SELECT id FROM ballast FOR UPDATE"));
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private final Statements sent = new Statements();

		Instance holder;

		private Instance successor;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplications() {
			this.holder = closeAtTheEnd(new Instance(Disguise.pool(this.database, (call) -> {
				// A repetition that fails late must not pass for one on a busy connection
				if (Thread.currentThread().getName().startsWith("lock-claim")
						&& call.getMethod().getName().equals("prepareStatement")) {
					Thread.sleep(100);
				}
				return this.sent.invoke(call);
			}), "jdbc"));
			// The successor must wait for the stalled task, which a takeover would end
			this.successor = closeAtTheEnd(
					new Instance(Instance.pool(this.database, 8), "jdbc", Instance.NO_TAKEOVERS));
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void ownerWhoseConnectionBreaks(boolean inside) {
			Job job = new Job(inside, Methods.NOTHING);
			disconnect(job.session);
			assertSerialOrder(job, Methods.NOTHING);
		}

		/** As after a deadlock, the connection goes on with a new transaction. */
		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void ownerThatIsRolledBackBehindSpring(boolean inside) {
			Job job = new Job(inside, Methods.NOTHING);
			on(job.connection).execute("ROLLBACK");
			assertSerialOrder(job, Methods.NOTHING);
		}

		@Test
		void ownerThatRollsBackToASavepointFromBeforeItsLock() throws Exception {
			Job job = new Job(true, Methods.NOTHING);
			job.connection.rollback(job.savepoint);
			assertSerialOrder(job, Methods.NOTHING);
		}

		@ParameterizedTest
		@CsvSource({ "false, false", "false, true", "true, false", "true, true" })
		void storeThatWronglyConfirmsTheLeaseWhileTheSuccessorHoldsTheRow(boolean inside, boolean killed) {
			Job job = new Job(inside, Methods.NOTHING);
			if (killed) {
				disconnect(job.session);
			}
			else {
				on(job.connection).execute("ROLLBACK");
			}
			String entry = " WHERE name = '" + StaleTransactionContract.name(job.key) + "'";
			Map<String, Object> lease = this.observer
				.queryForMap("SELECT owner, token, expires_at FROM lock_entry" + entry);
			this.successor.expire(job.key);
			Holder next = this.callers.hold((pause) -> this.successor.methods().now(job.key, () -> {
				pause.run();
				this.successor.add(2, 1);
			}));
			this.observer.update("UPDATE lock_entry SET owner = ?, token = ?, expires_at = ?" + entry,
					lease.values().toArray());
			job.checks.complete(true);
			job.commits.complete(true);
			Callers.soon().until(() -> job.task.isDone() || waitsForTheFence());
			next.succeeds().complete(true);
			next.caller().outcome();
			assertThat(job.task.outcome().orElse(null)).isInstanceOfAny(StaleFencingTokenException.class,
					LockException.class);
			assertThat(this.successor.balance(1)).isZero();
		}

		/**
		 * Let the task pass its last check with a valid lease, and stall before its
		 * commit while the next holder begins.
		 */
		void assertSerialOrder(Job job, Runnable afterTheCheck) {
			job.checks.complete(true);
			Callers.soon().until(() -> job.checked.isDone() || job.task.isDone());
			afterTheCheck.run();
			this.successor.expire(job.key);
			CompletableFuture<Boolean> hasRead = new CompletableFuture<>();
			Caller next = this.callers.start(() -> this.successor.methods().waitingWithTimeout(job.key, () -> {
				int read = this.successor.balance(1);
				hasRead.complete(true);
				job.task.outcome();
				this.successor.jdbc().update("UPDATE account SET balance = ? WHERE id = 1", read + 1);
			}));
			Callers.soon().until(() -> hasRead.isDone() || waitsForTheFence());
			job.commits.complete(true);
			if (job.inside) {
				// Its token is not committed, so an older holder may have used the break
				assertThat(job.task.outcome()).containsInstanceOf(TransactionConflict.class);
			}
			else {
				job.task.assertSucceeds();
			}
			job.owner.succeeds().complete(false);
			next.assertSucceeds();
			assertThat(this.successor.balance(1)).isEqualTo(job.inside ? 1 : 2);
		}

		private boolean waitsForTheFence() {
			return this.observer.queryForObject(this.engine.countWaitingSessions().replace("lock_entry", "lock_fence"),
					Integer.class) > 0;
		}

		/** A paused owner, whose task has written, and pauses before its last check. */
		final class Job {

			final String key = newKey();

			final CompletableFuture<Boolean> checks = new CompletableFuture<>();

			final CompletableFuture<Boolean> checked = new CompletableFuture<>();

			final CompletableFuture<Boolean> commits = new CompletableFuture<>();

			final boolean inside;

			final Holder owner;

			Connection connection;

			Savepoint savepoint;

			long session;

			Caller task;

			Job(boolean inside, Runnable work) {
				this.inside = inside;
				Instance instance = Contract.this.holder;
				CompletableFuture<Boolean> written = new CompletableFuture<>();
				Consumer<Runnable> call = (pause) -> instance.methods().now(this.key, () -> {
					this.connection = DataSourceUtils.getConnection(instance.dataSource());
					this.session = session(this.connection);
					work.run();
					this.task = Contract.this.callers
						.start(new LeaseTaskDecorator().decorate(() -> instance.inTransaction(() -> {
							instance.increment(1);
							written.complete(true);
							await(this.checks);
							Contract.this.sent.before("COMMIT", () -> {
								this.checked.complete(true);
								await(this.commits);
							});
						})));
					pause.run();
				});
				this.owner = Contract.this.callers.hold(!inside ? call : (pause) -> instance.inTransaction(() -> {
					this.savepoint = instance.jdbc().execute((ConnectionCallback<Savepoint>) Connection::setSavepoint);
					call.accept(pause);
				}));
				await(written);
			}

			private static void await(CompletableFuture<Boolean> step) {
				step.orTimeout(Callers.PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
			}

		}

	}

}
