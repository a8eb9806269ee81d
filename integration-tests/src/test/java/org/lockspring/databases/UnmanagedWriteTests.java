package org.lockspring.databases;

import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.ThrowingConsumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Writes under CORRECTNESS that no transaction manager commits, with no settings. */
@Tag("slow")
class UnmanagedWriteTests {

	private static final String WRITE = "UPDATE account SET balance = 1 WHERE id = 1";

	abstract static class Contract extends DatabaseFixture {

		private Instance jdbc;

		private Instance jpa;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void start() {
			this.jdbc = start("memory");
			this.jpa = closeAtTheEnd(new Instance(Instance.pool(this.database, 4), "memory", JpaAccounts.PROPERTY));
			this.observer.execute((this.engine == Engine.POSTGRESQL)
					? "CREATE PROCEDURE pay() LANGUAGE SQL AS '" + WRITE + "'" : "CREATE PROCEDURE pay() " + WRITE);
		}

		@ParameterizedTest
		@ValueSource(strings = { "statement", "batch", "procedure", "commit", "auto-commit on", "SQL" })
		void stalledHolderCannotWriteWithoutAManager(String how) {
			this.jdbc.fenced(newKey(), () -> write(how));
			assertThat(this.jdbc.balance(1)).as("a valid holder").isEqualTo(1);
			this.observer.update("UPDATE account SET balance = 0");

			String key = newKey();
			assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> this.jdbc.fenced(key, () -> {
				overtake(this.jdbc, key);
				write(how);
			}));
			assertThat(this.jdbc.balance(1)).isEqualTo(10);
		}

		private void write(String how) {
			switch (how) {
				case "statement" -> this.jdbc.jdbc().update(WRITE);
				case "batch" -> this.jdbc.jdbc().batchUpdate(WRITE, WRITE);
				case "procedure" -> this.jdbc.jdbc().execute("CALL pay()");
				case "commit" -> byHand(Connection::commit);
				case "auto-commit on" -> byHand((connection) -> connection.setAutoCommit(true));
				default -> onNewConnection((connection) -> {
					try (Statement statement = connection.createStatement()) {
						statement.execute("BEGIN");
						statement.execute(WRITE);
						try {
							statement.execute("COMMIT");
						}
						finally {
							statement.execute("ROLLBACK");
						}
					}
				});
			}
		}

		private void byHand(ThrowingConsumer<Connection> commit) {
			onNewConnection((connection) -> {
				connection.setAutoCommit(false);
				on(connection).update(WRITE);
				commit.accept(connection);
			});
		}

		private void onNewConnection(ThrowingConsumer<Connection> work) {
			ThrowingConsumer<DataSource> use = (pool) -> {
				try (Connection connection = pool.getConnection()) {
					work.accept(connection);
				}
			};
			use.accept(this.jdbc.get(DataSource.class));
		}

		@Test
		void rollbackByHandStaysARollback() {
			this.jdbc.fenced(newKey(), () -> byHand(Connection::rollback));
			assertThat(this.jdbc.balance(1)).isZero();
		}

		/** Hibernate takes ids from a table in this way. */
		@Test
		void commitBesideTheLockedTransactionDoesNotWaitForIt() {
			this.jdbc.methods().now(newKey(), () -> byHand(Connection::commit));
			assertThat(this.jdbc.balance(1)).isEqualTo(1);
		}

		@Test
		void commitBesideTheLockedTransactionFailsOnceTheLossIsKnown() {
			assertThatExceptionOfType(LockLostException.class)
				.isThrownBy(() -> this.jdbc.methods().now(newKey(), () -> byHand((connection) -> {
					ManagedLease.of(CurrentLock.lease()).lose(new IllegalStateException("revoked"));
					connection.commit();
				})));
			assertThat(this.jdbc.balance(1)).isZero();
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void stalledListenerCannotWrite(boolean withJpa) {
			Instance instance = withJpa ? this.jpa : this.jdbc;
			instance.methods().now(newKey(), () -> afterCompletion(() -> instance.add(2, 1)));
			assertThat(instance.balance(2)).as("a valid holder").isEqualTo(1);

			String key = newKey();
			assertThatExceptionOfType(LockOutcomeUnknownException.class)
				.isThrownBy(() -> instance.methods().now(key, () -> afterCompletion(() -> {
					overtake(instance, key);
					instance.jdbc().update(WRITE);
				})));
			assertThat(instance.balance(1)).isEqualTo(10);
		}

		@ParameterizedTest
		@ValueSource(strings = { "ROLLBACK", "COMMIT", "commit twice" })
		void transactionThatGoesOnAfterItsEndIsFenced(String end) {
			Consumer<Runnable> program = (stall) -> {
				this.jdbc.add(2, 1);
				this.jdbc.jdbc().execute(end.equals("ROLLBACK") ? end : "COMMIT");
				stall.run();
				this.jdbc.jdbc().update(WRITE);
				if (end.equals("commit twice")) {
					ThrowingConsumer.<Connection>of(Connection::commit)
						.accept(DataSourceUtils.getConnection(this.jdbc.get(DataSource.class)));
				}
			};
			this.jdbc.methods().now(newKey(), () -> program.accept(Methods.NOTHING));
			assertThat(this.jdbc.balance(1)).as("a valid holder").isEqualTo(1);
			this.observer.update("UPDATE account SET balance = 0");

			String key = newKey();
			assertThatException()
				.isThrownBy(() -> this.jdbc.methods().now(key, () -> program.accept(() -> overtake(this.jdbc, key))))
				.isInstanceOfAny(StaleFencingTokenException.class, LockOutcomeUnknownException.class);
			assertThat(this.jdbc.balance(1)).isEqualTo(10);
		}

		@Test
		void failedBatchKeepsTheRowsThatItKeepsWithoutTheLock() {
			Runnable batch = () -> assertThatExceptionOfType(DataAccessException.class)
				.isThrownBy(() -> this.jdbc.jdbc()
					.batchUpdate("INSERT INTO account VALUES (?, 0)",
							List.of(new Object[] { 6 }, new Object[] { 1 }, new Object[] { 7 })));
			batch.run();
			List<Integer> expected = takeNewAccounts();
			this.jdbc.fenced(newKey(), batch);
			assertThat(takeNewAccounts()).isEqualTo(expected);
			assertThat(expected).as("survivors").matches((kept) -> this.engine != Engine.MYSQL || kept.size() == 2);
		}

		private List<Integer> takeNewAccounts() {
			List<Integer> found = this.observer.queryForList("SELECT id FROM account WHERE id > 5 ORDER BY id",
					Integer.class);
			this.observer.update("DELETE FROM account WHERE id > 5");
			return found;
		}

		private static void afterCompletion(Runnable listener) {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void afterCompletion(int status) {
					listener.run();
				}
			});
		}

	}

	@Nested
	@UsesServer("postgresql")
	class PostgreSql extends Contract {

		PostgreSql() {
			super(Engine.POSTGRESQL);
		}

	}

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

	}

}
