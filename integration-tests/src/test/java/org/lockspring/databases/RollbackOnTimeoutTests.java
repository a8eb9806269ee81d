package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * With {@code innodb_rollback_on_timeout}, a lock wait timeout rolls back the whole
 * transaction, and the next statement silently begins a new one.
 */
@Tag("slow")
class RollbackOnTimeoutTests {

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

		@Test
		void innerTransactionKeepsItsWritesWithMySqlDriver() {
			try (Instance instance = new Instance(Instance.pool(withUrl("jdbc:mysql://a/bank"), 4), "jdbc")) {
				instance.methods().now(newKey(), () -> instance.methods().inNewTransaction(() -> instance.add(1, 1)));
				assertThat(instance.balance(1)).isOne();
			}
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final String[] OPTIONS = { "--innodb-rollback-on-timeout=ON", "--innodb-lock-wait-timeout=1" };

		private Instance transaction;

		private Instance fenced;

		Contract(Engine engine) {
			super(engine);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(
					(this.engine == Engine.MYSQL) ? MySqlServer.start(OPTIONS) : MariaDbServer.start(OPTIONS))
				.freshDatabase();
		}

		@BeforeAll
		void startApplications() {
			this.transaction = start("transaction");
			this.fenced = start("jdbc");
		}

		@Test
		void skippedMethodDoesNotSplitTheTransaction() {
			String key = heldKey();
			assertAllOrNothing(this.transaction, () -> this.transaction.methods().skipIfBusy(key, Methods.NOTHING));
		}

		@Test
		void methodThatIsSkippedAfterAWaitDoesNotSplitTheTransaction() {
			String key = heldKey();
			assertAllOrNothing(this.transaction, () -> this.transaction.methods().skipAfterWait(key, Methods.NOTHING));
		}

		/** Nobody catches an exception here: the wait merely outlasts the server's. */
		@Test
		void longWaitDoesNotSplitTheTransaction() {
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> this.transaction.methods().now(key, pause));
			Caller transfer = startTransfer(this.transaction,
					() -> this.transaction.methods().waiting(key, Methods.NOTHING));
			long start = System.nanoTime();
			await().until(() -> transfer.isDone() || Duration.ofNanos(System.nanoTime() - start).toMillis() > 2200);
			holder.commit();
			assertAllOrNothing(transfer);
		}

		@Test
		void caughtTimeoutOfAnExplicitClaimDoesNotSplitTheTransaction() throws SQLException {
			String key = newKey();
			JdbcFencingGuard guard = this.fenced.get(JdbcFencingGuard.class);
			guard.claim(key, new FencingToken(1));
			assertAllOrNothingWhileLocked("SELECT token FROM lock_fence FOR UPDATE",
					() -> guard.claim(key, new FencingToken(2)));
		}

		@Test
		void caughtTimeoutOfAMethodsClaimDoesNotSplitTheTransaction() throws SQLException {
			String key = newKey();
			this.fenced.methods().now(key, Methods.NOTHING);
			assertAllOrNothingWhileLocked("SELECT token FROM lock_fence FOR UPDATE",
					() -> this.fenced.methods().skipIfBusy(key, Methods.NOTHING));
		}

		@Test
		void caughtTimeoutOfARunOnceMethodDoesNotSplitTheTransaction() throws SQLException {
			String key = newKey();
			this.fenced.methods().once(key, Methods.NOTHING);
			assertAllOrNothingWhileLocked("DELETE FROM lock_run",
					() -> this.fenced.methods().once(key, Methods.NOTHING));
		}

		@Test
		void caughtTimeoutOfARefreshDoesNotSplitTheTransaction() throws SQLException {
			assertThat(CaughtFailureTests.transferAroundARefreshThatTimesOut(this)).isFalse();
		}

		@Test
		void innerTransactionThatFindsTheWitnessLockedKeepsItsWrites() {
			this.fenced.methods()
				.now(newKey(), () -> this.fenced.methods().inNewTransaction(() -> this.fenced.add(1, 1)));
			assertThat(this.fenced.balance(1)).isOne();
		}

		private String heldKey() {
			String key = newKey();
			this.callers.hold((pause) -> this.transaction.methods().now(key, pause));
			return key;
		}

		private void assertAllOrNothingWhileLocked(String lockRows, Runnable blocked) throws SQLException {
			try (Connection other = this.database.getConnection()) {
				other.setAutoCommit(false);
				on(other).execute(lockRows);
				AtomicBoolean refused = new AtomicBoolean();
				assertAllOrNothing(this.fenced, () -> refused.set(catchThrowable(blocked::run) != null));
				assertThat(refused).as("the blocked call has failed").isTrue();
				other.rollback();
			}
		}

		private void assertAllOrNothing(Instance instance, Runnable between) {
			assertAllOrNothing(startTransfer(instance, between));
		}

		private Caller startTransfer(Instance instance, Runnable between) {
			return this.callers.start(() -> instance.inTransaction(() -> {
				instance.add(1, -10);
				between.run();
				instance.add(2, 10);
			}));
		}

		private void assertAllOrNothing(Caller transfer) {
			Optional<Throwable> failure = transfer.outcome();
			assertThat(List.of(this.fenced.balance(1), this.fenced.balance(2))).as("balances after %s", failure)
				.isEqualTo(failure.isPresent() ? List.of(0, 0) : List.of(-10, 10));
		}

	}

}
