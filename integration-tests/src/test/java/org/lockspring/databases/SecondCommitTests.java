package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.RetryableLockFailures;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * With default settings, a second transaction under a lock loses no acknowledged commit.
 */
@Tag("slow")
class SecondCommitTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		/** The commit of an aborted transaction returns normally. */
		@Test
		void innerCommitIsSeenIfTheOuterCommitIsARollback() {
			assertOlderSnapshotIsRefused(Second.INNER,
					(connection) -> assertThatException().isThrownBy(() -> on(connection).execute("SELECT 1 / 0")));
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
	@UsesServer("postgresql")
	class PostgresWithSeveralKeys extends Postgres {

		@Override
		List<String> keys(String contested) {
			return List.of("!" + contested, contested, contested + "!");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySqlWithSeveralKeys extends MySql {

		@Override
		List<String> keys(String contested) {
			return List.of("!" + contested, contested, contested + "!");
		}

	}

	/** How a holder commits beside, or after, its first transaction. */
	enum Second {

		INNER, TASK, BY_HAND;

		void run(Instance instance, Consumer<JdbcTemplate> work) {
			switch (this) {
				case INNER -> instance.methods().inNewTransaction(() -> work.accept(instance.jdbc()));
				case TASK -> {
					Runnable task = new LeaseTaskDecorator()
						.decorate(() -> instance.inTransaction(() -> work.accept(instance.jdbc())));
					Throwable failure = CompletableFuture
						.supplyAsync(() -> catchThrowable(task::run), new SimpleAsyncTaskExecutor())
						.join();
					if (failure != null) {
						ReflectionUtils.rethrowRuntimeException(failure);
					}
				}
				case BY_HAND -> {
					try (Connection connection = instance.jdbc().getDataSource().getConnection()) {
						connection.setAutoCommit(false);
						work.accept(DatabaseFixture.on(connection));
						connection.commit();
					}
					catch (SQLException ex) {
						throw new IllegalStateException(ex);
					}
				}
			}
		}

	}

	abstract static class InnoDb extends Contract {

		InnoDb(Engine engine) {
			super(engine);
		}

		@Test
		void statementsForReplicasHaveTheTimeOfTheirStart() {
			Statements logged = new Statements();
			HikariDataSource pool = Disguise.pool(this.database, logged);
			pool.setConnectionInitSql("SET binlog_format = STATEMENT");
			try (Instance instance = new Instance(pool, "memory")) {
				instance.methods().now(newKey(), () -> instance.add(1, 1));
				instance.methods().waitingForBoth(newKey(), newKey(), () -> instance.add(1, 1));
			}
			assertThat(logged.all()).anyMatch((sql) -> sql.startsWith("INSERT INTO lock_fence"))
				.noneMatch((sql) -> sql.contains("SYSDATE"));
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private final Statements sent = new Statements();

		private Instance holder;

		private Instance other;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplications() {
			this.holder = closeAtTheEnd(new Instance(Disguise.pool(this.database, this.sent), "jdbc"));
			this.other = start("jdbc");
		}

		/** Return the holder's keys, of which its rivals want only one. */
		List<String> keys(String contested) {
			return List.of(contested);
		}

		private void fenced(Instance instance, String contested, Runnable work) {
			List<LockRequest> requests = keys(contested).stream()
				.map((key) -> LockRequest.of(key).withMode(LockMode.CORRECTNESS))
				.toList();
			instance.get(LockTemplate.class).executeAll(requests, (leases) -> {
				work.run();
				return true;
			});
		}

		// A commit that the outer transaction's rollback would hide

		@ParameterizedTest
		@EnumSource
		void secondCommitIsSeenAfterTheOuterRollback(Second second) {
			assertOlderSnapshotIsRefused(second, (connection) -> {
				throw new IllegalStateException("The holder rolls back");
			});
		}

		@Test
		void innerCommitIsSeenAfterTheOuterConnectionHasBroken() {
			assertOlderSnapshotIsRefused(Second.INNER, (connection) -> disconnect(session(connection)));
		}

		@ParameterizedTest(name = "takeovers: {0}")
		@ValueSource(booleans = { true, false })
		void innerCommitIsSeenIfAnotherCallerGetsTheReplacementOfTheBrokenConnection(boolean takeovers) {
			HikariDataSource pool = Instance.pool(this.database, 2);
			pool.setConnectionTimeout(Duration.ofSeconds(5).toMillis());
			CompletableFuture<Void> end = new CompletableFuture<>();
			try (Instance full = takeovers ? new Instance(pool, "jdbc")
					: new Instance(pool, "jdbc", Instance.NO_TAKEOVERS)) {
				assertOlderSnapshotIsRefused(full, Second.INNER, (connection) -> {
					// As callers do that wait for the lock inside their transactions
					Runnable waiter = () -> full.inTransaction(end::join);
					this.callers.start(waiter);
					Callers.soon().until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 2);
					this.callers.start(waiter);
					Callers.soon().until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 1);
					disconnect(session(connection));
				});
			}
			finally {
				end.complete(null);
			}
		}

		void assertOlderSnapshotIsRefused(Second second, Consumer<Connection> ending) {
			assertOlderSnapshotIsRefused(this.holder, second, ending);
		}

		private void assertOlderSnapshotIsRefused(Instance instance, Second second, Consumer<Connection> ending) {
			String key = newKey();
			Holder first = this.callers.hold((pause) -> fenced(instance, key, () -> instance.inTransaction(() -> {
				pause.run();
				second.run(instance, (jdbc) -> write(jdbc, 1));
				ending.accept(connection(instance));
			})));
			TransactionTemplate snapshot = transaction(this.other);
			snapshot.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
			Holder next = this.callers.hold((pause) -> snapshot.executeWithoutResult((status) -> {
				this.other.balance(2);
				pause.run();
				// PostgreSQL itself would refuse a write to the row that has changed
				this.other.methods().waiting(key, () -> this.other.add(2, this.other.balance(1)));
			}));
			first.succeeds().complete(true);
			first.caller().outcome();
			next.resumeAndFailWith(CannotAcquireLockException.class);
			assertThat(this.other.balance(1)).isOne();
		}

		@Test
		void rollbackSendsNoClaimIfTheInnerTransactionHasRolledBackToo() {
			fenced(this.holder, newKey(), () -> transaction(this.holder).executeWithoutResult((outer) -> {
				assertThatException()
					.isThrownBy(() -> Second.INNER.run(this.holder, (jdbc) -> jdbc.execute("SELECT * FROM absent")));
				outer.setRollbackOnly();
				this.sent.clear();
			}));
			assertThat(this.sent.all()).noneMatch((sql) -> sql.contains("lock_fence"));
		}

		// An older holder that commits while the only claim is undone

		@ParameterizedTest
		@EnumSource
		void valueOfATransactionThatHasRolledBack(Second second) {
			assertOnlyOlderCommitsRefuse((key, gap) -> {
				TransactionTemplate first = transaction(this.holder);
				first.setName(key);
				LockRequest sole = LockRequest.of(key).withMode(LockMode.CORRECTNESS).withTransaction(key);
				LockTemplate locks = this.holder.get(LockTemplate.class);
				// From its second call on, a section claims only in its transaction
				locks.executeWithoutResult(LockRequest.of(newKey()).withMode(LockMode.CORRECTNESS).withTransaction(key),
						(lease) -> first.execute((status) -> null));
				locks.executeWithoutResult(sole, (lease) -> {
					int read = first.execute((status) -> {
						status.setRollbackOnly();
						return this.holder.balance(1);
					});
					gap.run();
					second.run(this.holder, (jdbc) -> write(jdbc, read + 1));
				});
			});
		}

		@ParameterizedTest
		@EnumSource(names = { "INNER", "TASK" })
		void valueOfATransactionThatAnErrorHasEnded(Second second) {
			assertOnlyOlderCommitsRefuse((key, gap) -> transaction(this.holder).executeWithoutResult((outer) -> {
				outer.setRollbackOnly();
				fenced(this.holder, key, () -> {
					int read = this.holder.balance(1);
					if (this.engine == Engine.POSTGRESQL) {
						assertThatException().isThrownBy(() -> this.holder.jdbc().execute("SELECT 1 / 0"));
					}
					else {
						// As a deadlock does
						this.holder.jdbc().execute("ROLLBACK");
					}
					gap.run();
					second.run(this.holder, (jdbc) -> write(jdbc, read + 1));
				});
			}));
		}

		@ParameterizedTest(name = "inner: {0}")
		@ValueSource(booleans = { false, true })
		void valueFromBeforeARollbackToASavepoint(boolean inner) {
			TransactionTemplate outer = transaction(this.holder);
			outer.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
			assertOnlyOlderCommitsRefuse((key, gap) -> outer.executeWithoutResult((status) -> {
				// InnoDB frees its locks only if the savepoint precedes all work
				this.holder.jdbc().execute("SAVEPOINT attempt");
				fenced(this.holder, key, () -> {
					int read = this.holder.balance(1);
					this.holder.jdbc().execute("ROLLBACK TO SAVEPOINT attempt");
					gap.run();
					if (inner) {
						Second.INNER.run(this.holder, (jdbc) -> write(jdbc, read + 1));
					}
					else {
						write(this.holder.jdbc(), read + 1);
					}
				});
			}));
		}

		/**
		 * Run a program that increments a balance, first with an older holder's commit in
		 * its gap.
		 */
		private void assertOnlyOlderCommitsRefuse(BiConsumer<String, Runnable> program) {
			for (boolean slipsIn : List.of(true, false)) {
				String key = newKey();
				Holder older = this.callers.hold((pause) -> this.other.fenced(key, () -> {
					pause.run();
					this.other.inTransaction(() -> this.other.add(1, 10));
				}));
				this.holder.expire(key);
				Caller ours = this.callers.start(() -> program.accept(key, () -> {
					if (slipsIn) {
						older.succeeds().complete(true);
						older.caller().outcome();
					}
				}));
				if (slipsIn) {
					assertThat(ours.outcome().orElse(null)).hasMessageContaining("An older holder")
						.matches(new RetryableLockFailures());
				}
				else {
					ours.assertSucceeds();
					older.succeeds().complete(false);
				}
				assertThat(this.other.balance(1)).isEqualTo(slipsIn ? 10 : 11);
			}
		}

		@ParameterizedTest(name = "jointly: {0}")
		@ValueSource(booleans = { false, true })
		void claimStampsItsRowAfterItsWait(boolean jointly) throws SQLException {
			String key = newKey();
			Runnable call = jointly ? () -> this.other.methods().waitingForBoth(key, key + ":b", Methods.NOTHING)
					: () -> this.other.methods().now(key, Methods.NOTHING);
			call.run();
			String row = " FROM lock_fence WHERE resource = '" + StaleTransactionContract.name(key) + "'";
			Timestamp freed;
			Caller waiter;
			try (Connection blocker = this.database.getConnection()) {
				blocker.setAutoCommit(false);
				on(blocker).queryForList("SELECT 1" + row + " FOR UPDATE");
				waiter = this.callers.start(call);
				Callers.soon().until(this::waitsForTheFence);
				freed = this.observer.queryForObject("SELECT CURRENT_TIMESTAMP(6)", Timestamp.class);
				blocker.rollback();
			}
			waiter.assertSucceeds();
			assertThat(this.observer.queryForObject("SELECT updated_at" + row, Timestamp.class).toInstant())
				.isAfter(freed.toInstant());
		}

		private boolean waitsForTheFence() {
			return this.observer.queryForObject(this.engine.countWaitingSessions().replace("lock_entry", "lock_fence"),
					Integer.class) > 0;
		}

		// A lender whose connection breaks after the borrower's last check

		@ParameterizedTest
		@EnumSource
		void commitThatASuccessorMayOverwriteIsNotAcknowledged(Second second) {
			Borrower borrower = new Borrower((pause) -> second.run(this.holder, (jdbc) -> {
				write(jdbc, 1);
				this.sent.before("COMMIT", pause);
			}));
			overwrite(borrower);
			assertThat(borrower.failure.join()).containsInstanceOf(LockOutcomeUnknownException.class);
			borrower.call.caller().assertFailsWith(LockOutcomeUnknownException.class);
		}

		@ParameterizedTest
		@EnumSource
		void commitIsAcknowledgedWhileTheStoreConfirmsTheLease(Second second) {
			Borrower borrower = new Borrower((pause) -> second.run(this.holder, (jdbc) -> {
				write(jdbc, 1);
				this.sent.before("COMMIT", pause);
			}));
			borrower.resume();
			assertThat(borrower.failure.join()).isEmpty();
			assertThat(this.other.balance(1)).isOne();
		}

		/** JPA writes only in its commit, and so after the borrower's last check. */
		@Test
		void flushThatWouldOverwriteTheSuccessorIsRolledBack() {
			try (Instance jpa = new Instance(Disguise.pool(this.database, this.sent), "jdbc", JpaAccounts.PROPERTY)) {
				Borrower borrower = new Borrower(jpa, (pause) -> Second.INNER.run(jpa, (jdbc) -> {
					JpaAccounts.add(jpa, 1, 1);
					this.sent.before("update account", pause);
				}));
				this.other.expire(borrower.key);
				this.other.methods().now(borrower.key, () -> write(this.other.jdbc(), this.other.balance(1) + 10));
				borrower.resume();
				borrower.call.caller().outcome();
				assertThat(this.other.balance(1)).isEqualTo(10);
				assertThat(borrower.failure.join()).containsInstanceOf(LockLostException.class);
			}
		}

		/** Without takeovers, nothing else asks about the lender before such a commit. */
		@ParameterizedTest(name = "in a callback: {0}")
		@ValueSource(booleans = { false, true })
		void unmanagedWriteThatWouldOverwriteTheSuccessorIsRolledBack(boolean inCallback) {
			try (Instance plain = new Instance(Instance.pool(this.database, 4), "jdbc", Instance.NO_TAKEOVERS)) {
				Borrower borrower = new Borrower(plain, (pause) -> {
					Consumer<JdbcTemplate> late = (jdbc) -> {
						pause.run();
						write(jdbc, 1);
					};
					if (inCallback) {
						Second.INNER.run(plain, (jdbc) -> ProxyTests.Fixture.afterCommit(() -> late.accept(jdbc)));
					}
					else {
						Second.BY_HAND.run(plain, late);
					}
				});
				this.other.expire(borrower.key);
				this.other.methods().now(borrower.key, () -> write(this.other.jdbc(), this.other.balance(1) + 10));
				borrower.resume();
				assertThat(borrower.call.caller().outcome()).isPresent();
				assertThat(this.other.balance(1)).isEqualTo(10);
			}
		}

		/** Spring commits such SQL while it cleans up, and hides the exception. */
		@Test
		void afterCommitSqlThatASuccessorMayOverwriteEndsTheLease() {
			AtomicBoolean valid = new AtomicBoolean(true);
			Borrower borrower = new Borrower((pause) -> {
				Second.INNER.run(this.holder, (jdbc) -> ProxyTests.Fixture.afterCommit(() -> {
					write(jdbc, 1);
					pause.run();
				}));
				valid.set(CurrentLock.leases().stream().allMatch(LockLease::isValid));
			});
			this.other.expire(borrower.key);
			borrower.resume();
			assertThat(valid).isFalse();
			borrower.call.caller().assertFailsWith(LockOutcomeUnknownException.class);
		}

		/** Let a successor read before the borrower's commit, and write after it. */
		private void overwrite(Borrower borrower) {
			this.other.expire(borrower.key);
			Holder next = this.callers.hold((pause) -> this.other.methods().now(borrower.key, () -> {
				int read = this.other.balance(1);
				pause.run();
				write(this.other.jdbc(), read + 10);
			}));
			borrower.resume();
			next.commit();
			assertThat(this.other.balance(1)).isEqualTo(10);
		}

		private static Connection connection(Instance instance) {
			return DataSourceUtils.getConnection(instance.jdbc().getDataSource());
		}

		private static TransactionTemplate transaction(Instance instance) {
			return new TransactionTemplate(instance.get(PlatformTransactionManager.class));
		}

		private static void write(JdbcTemplate jdbc, int balance) {
			jdbc.update("UPDATE account SET balance = ? WHERE id = 1", balance);
		}

		/**
		 * Work under another transaction's claim, whose connection breaks at its pause.
		 */
		private final class Borrower {

			final String key = newKey();

			final CompletableFuture<Optional<Throwable>> failure = new CompletableFuture<>();

			final Holder call;

			Borrower(Consumer<Runnable> work) {
				this(Contract.this.holder, work);
			}

			Borrower(Instance instance, Consumer<Runnable> work) {
				AtomicLong lender = new AtomicLong();
				this.call = Contract.this.callers
					.hold((pause) -> fenced(instance, this.key, () -> instance.inTransaction(() -> {
						lender.set(session(connection(instance)));
						this.failure.complete(Optional.ofNullable(catchThrowable(() -> work.accept(pause))));
					})));
				disconnect(lender.get());
			}

			void resume() {
				this.call.succeeds().complete(true);
				Callers.soon().until(this.failure::isDone);
			}

		}

	}

}
