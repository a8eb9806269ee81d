package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.core.LockTemplate;
import org.lockspring.once.LockRuns;
import org.lockspring.testing.UsesServer;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * A transaction that catches a failure of the library commits unless it has lost work.
 */
@Tag("slow")
class CaughtFailureTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends DatabaseFixture {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void failedLookupFailsOnlyATransactionThatCanWrite(boolean readOnly) throws SQLException {
			try (Instance instance = impatient(""); Connection blocker = this.database.getConnection()) {
				Runnable lookup = () -> instance.get(LockRuns.class).findLast("job");
				lookup.run();
				blocker.setAutoCommit(false);
				on(blocker).execute("LOCK TABLE lock_run");
				assertThat(commit(instance, readOnly, () -> assertThatException().isThrownBy(lookup::run)))
					.isEqualTo(readOnly);
			}
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void failedRefreshFailsOnlyATransactionThatCanWrite(boolean readOnly) throws SQLException {
			try (Instance instance = impatient(JpaAccounts.PROPERTY)) {
				this.observer.execute("""
						ALTER TABLE account RENAME TO stored;
						CREATE VIEW account AS SELECT * FROM stored WHERE (SELECT pg_advisory_xact_lock_shared(
							COALESCE(NULLIF(current_setting('test.waits', TRUE), ''), '0')::INT)) IS NOT NULL;
						SELECT pg_advisory_lock(1)""");
				assertThat(commit(instance, readOnly, () -> {
					JpaAccounts.add(instance, 1, 0);
					instance.jdbc().execute("SET LOCAL test.waits = 1");
					assertThatException().isThrownBy(() -> refresh(instance));
				})).isEqualTo(readOnly);
			}
			finally {
				this.observer.execute("DROP VIEW account; ALTER TABLE stored RENAME TO account");
			}
		}

		private Instance impatient(String property) {
			var pool = Instance.pool(this.database, 4);
			pool.setConnectionInitSql("SET lock_timeout = '100ms'");
			return new Instance(pool, "memory", property);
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
	@UsesServer("mysql")
	class MySql extends InnoDb {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	abstract static class InnoDb extends DatabaseFixture {

		InnoDb(Engine engine) {
			super(engine);
		}

		@Test
		void timeoutOfARefreshLeavesTheTransactionWhole() throws SQLException {
			assertThat(transferAroundARefreshThatTimesOut(this)).isTrue();
		}

	}

	/** Return whether the transfer has committed, after checking that it is not split. */
	static boolean transferAroundARefreshThatTimesOut(DatabaseFixture fixture) throws SQLException {
		var pool = Instance.pool(fixture.database, 4);
		pool.setConnectionInitSql(fixture.engine.setLockTimeout(1));
		// At this level, a plain read waits for a writer
		pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
		try (Instance instance = new Instance(pool, "memory", JpaAccounts.PROPERTY);
				Connection blocker = fixture.database.getConnection()) {
			blocker.setAutoCommit(false);
			DatabaseFixture.on(blocker).update("UPDATE account SET balance = 1 WHERE id = 3");
			AtomicReference<Throwable> timeout = new AtomicReference<>();
			boolean committed = commit(instance, false, () -> {
				instance.add(1, -10);
				JpaAccounts.loadWithoutItsRow(instance, 3);
				timeout.set(catchThrowable(() -> refresh(instance)));
				instance.add(2, 10);
			});
			assertThat(timeout.get()).hasStackTraceContaining("Lock wait timeout");
			assertThat(instance.balance(2)).isEqualTo(-instance.balance(1)).isEqualTo(committed ? 10 : 0);
			return committed;
		}
	}

	private static void refresh(Instance instance) {
		instance.get(LockTemplate.class).execute("account", (lease) -> true);
	}

	/** Return whether the commit succeeds. */
	private static boolean commit(Instance instance, boolean readOnly, Runnable work) {
		TransactionTemplate transaction = new TransactionTemplate(instance.get(PlatformTransactionManager.class));
		transaction.setReadOnly(readOnly);
		AtomicReference<Throwable> inside = new AtomicReference<>();
		Throwable atCommit = catchThrowable(
				() -> transaction.executeWithoutResult((status) -> inside.set(catchThrowable(work::run))));
		assertThat(inside.get()).isNull();
		return atCommit == null;
	}

}
