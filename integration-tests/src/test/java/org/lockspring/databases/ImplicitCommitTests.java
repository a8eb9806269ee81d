package org.lockspring.databases;

import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingConsumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

/** SQL that writes or commits although its first word does not say so. */
@Tag("slow")
class ImplicitCommitTests {

	private static final String WRITE = "UPDATE account SET balance = 1 WHERE id = 1";

	abstract static class Contract extends DatabaseFixture {

		Instance instance;

		Contract(Engine engine) {
			super(engine);
		}

		/** Return texts that have the effect of {@link #WRITE}. */
		abstract List<String> hiddenWrites();

		/** Return statements that commit the open transaction. */
		abstract List<String> commits();

		@BeforeAll
		void start() {
			boolean postgres = this.engine == Engine.POSTGRESQL;
			this.observer.execute("CREATE TABLE scratch (id INT)");
			this.observer.execute("CREATE FUNCTION pay() RETURNS INT " + (postgres
					? "LANGUAGE SQL AS '" + WRITE + " RETURNING 1'" : "BEGIN " + WRITE + "; RETURN 1; END"));
			this.observer.execute("CREATE FUNCTION fee() RETURNS INT RETURN 7");
			HikariDataSource pool = Instance.pool(this.database, 4);
			pool.setJdbcUrl(pool.getJdbcUrl() + (postgres ? "" : "?allowMultiQueries=true"));
			this.instance = closeAtTheEnd(new Instance(pool, "memory"));
		}

		@ParameterizedTest
		@MethodSource("hiddenWrites")
		void staleHolderCannotHideAWrite(String sql) {
			this.instance.fenced(newKey(), () -> this.instance.jdbc().execute(sql));
			assertThat(this.instance.balance(1)).as("a valid holder").isEqualTo(1);
			assertStaleHolderIsRefused(() -> this.instance.jdbc().execute(sql));
		}

		@ParameterizedTest
		@MethodSource("commits")
		void staleHolderCannotHideACommit(String sql) {
			Runnable program = () -> byHand((connection) -> {
				on(connection).update(WRITE);
				on(connection).execute(sql);
				connection.rollback();
			});
			this.instance.fenced(newKey(), program);
			assertThat(this.instance.balance(1)).as("a valid holder").isEqualTo(1);
			assertStaleHolderIsRefused(program);
		}

		@Test
		void staleHolderCannotCommitTheWriteOfAFunction() {
			assertStaleHolderIsRefused(() -> byHand((connection) -> {
				on(connection).execute("SELECT pay()");
				connection.commit();
			}));
		}

		@Test
		void refusedCommitEndsTheTransaction() {
			assertStaleHolderIsRefused(() -> byHand((connection) -> {
				on(connection).update(WRITE);
				connection.commit();
			}));
			assertThat(this.instance.dataSource().getHikariPoolMXBean().getActiveConnections()).isZero();
		}

		@Test
		void transactionThatTheDriverCannotSeeIsStillFenced() {
			assertStaleHolderIsRefused(() -> withConnection((connection) -> {
				on(connection).execute("BEGIN");
				on(connection).update(WRITE);
				connection.setAutoCommit(true);
				on(connection).execute("COMMIT");
			}));
		}

		void assertStaleHolderIsRefused(Runnable work) {
			String key = newKey();
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.instance.fenced(key, () -> {
					overtake(this.instance, key);
					work.run();
				}));
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		@Test
		void writeCanFollowAChangeOfTheIsolationLevel() {
			String level = "TRANSACTION ISOLATION LEVEL "
					+ ((this.engine == Engine.POSTGRESQL) ? "READ COMMITTED" : "REPEATABLE READ");
			Runnable program = () -> withConnection((connection) -> {
				on(connection).execute(
						"SET SESSION " + ((this.engine == Engine.POSTGRESQL) ? "CHARACTERISTICS AS " : "") + level);
				on(connection).update(WRITE);
			});
			this.instance.fenced(newKey(), program);
			assertThat(this.instance.balance(1)).isEqualTo(1);
			assertStaleHolderIsRefused(program);
		}

		/** A fence would refuse them. */
		@Test
		void staleHolderCanRunWhatCannotWrite() {
			String key = newKey();
			AtomicReference<Integer> fee = new AtomicReference<>();
			assertThatExceptionOfType(LockOutcomeUnknownException.class)
				.isThrownBy(() -> this.instance.fenced(key, () -> {
					overtake(this.instance, key);
					withConnection((connection) -> {
						List.of("SELECT now(), count(*) FROM account", "EXPLAIN " + WRITE,
								"DROP TABLE IF EXISTS absent",
								(this.engine == Engine.POSTGRESQL) ? "VACUUM account" : "ANALYZE TABLE account")
							.forEach(on(connection)::execute);
						connection.setReadOnly(true);
						fee.set(on(connection).queryForObject("SELECT fee()", Integer.class));
					});
					ManagedLease.of(CurrentLock.lease()).lose(new IllegalStateException("expired"));
				}));
			assertThat(fee).hasValue(7);
		}

		@ParameterizedTest
		@ValueSource(strings = { "statement", "function", "batch", "commit" })
		void nothingCommitsUnderAnEfficiencyLockThatIsLost(String how) {
			Runnable write = () -> {
				switch (how) {
					case "statement" -> this.instance.jdbc().update(WRITE);
					case "function" -> this.instance.jdbc().execute("SELECT pay()");
					case "batch" -> this.instance.jdbc().batchUpdate(WRITE, WRITE);
					default -> byHand((connection) -> {
						on(connection).update(WRITE);
						connection.commit();
					});
				}
			};
			assertThatExceptionOfType(LockLostException.class)
				.isThrownBy(() -> losing(LockRequest.of(newKey()), Methods.NOTHING, write));
			assertThatExceptionOfType(LockOutcomeUnknownException.class)
				.isThrownBy(() -> losing(LockRequest.of(newKey()), () -> this.instance.add(2, 1), write));
			assertThat(this.instance.balance(1)).isZero();

			losing(LockRequest.of(newKey()).withAutoRenew(false), Methods.NOTHING, write);
			assertThat(this.instance.balance(1)).as("under a lock without renewal").isEqualTo(1);
		}

		private void losing(LockRequest request, Runnable before, Runnable after) {
			this.instance.get(LockTemplate.class).executeWithoutResult(request, (lease) -> {
				before.run();
				ManagedLease.of(lease).lose(new IllegalStateException("revoked"));
				this.instance.balance(1);
				after.run();
			});
		}

		/** As older code does it: the close is skipped if the line before it fails. */
		void byHand(ThrowingConsumer<Connection> work) {
			ThrowingConsumer<DataSource> use = (pool) -> {
				Connection connection = pool.getConnection();
				try {
					connection.setAutoCommit(false);
					work.accept(connection);
				}
				finally {
					connection.setAutoCommit(true);
					connection.close();
				}
			};
			use.accept(this.instance.get(DataSource.class));
		}

		void withConnection(ThrowingConsumer<Connection> work) {
			this.instance.jdbc().execute((Connection connection) -> {
				work.accept(connection);
				return true;
			});
		}

	}

	abstract static class InnoDbContract extends Contract {

		InnoDbContract(Engine engine) {
			super(engine);
		}

		@Override
		List<String> hiddenWrites() {
			return List.of("SELECT pay()", "SET @a = pay()", "CREATE TEMPORARY TABLE IF NOT EXISTS a (b INT); " + WRITE,
					"#comment\n" + WRITE, "SELECT 'it\\'s'; " + WRITE, "/*! " + WRITE + " */",
					WRITE + " AND 'it\\'s late; start now' <> ''", "DROP TABLE IF EXISTS absent; " + WRITE,
					(this.engine == Engine.MARIADB) ? "IF 1 THEN " + WRITE + "; END IF" : "DO pay()");
		}

		@Override
		List<String> commits() {
			return List.of("TRUNCATE scratch", "DROP TABLE IF EXISTS absent", "START TRANSACTION", "CALL settle(2)",
					"ANALYZE TABLE scratch", "LOCK TABLES scratch WRITE; UNLOCK TABLES");
		}

		@BeforeAll
		void createProcedures() {
			this.observer.execute("CREATE PROCEDURE settle(n INT) BEGIN START TRANSACTION; "
					+ "DO GET_LOCK(DATABASE(), 20), RELEASE_LOCK(DATABASE()); "
					+ "UPDATE account SET balance = 1 WHERE id = n; COMMIT; END");
			this.observer.execute("CREATE PROCEDURE report() SELECT balance FROM account");
			this.observer.execute("CREATE TABLE ballast (id INT AUTO_INCREMENT PRIMARY KEY)");
		}

		@Test
		void functionsOfTheSessionKeepTheirResults() {
			this.instance.fenced(newKey(), () -> withConnection((connection) -> {
				JdbcTemplate session = on(connection);
				session.update("INSERT INTO ballast (id) VALUES (NULL)");
				session.queryForList("SELECT SQL_CALC_FOUND_ROWS id FROM account LIMIT 1");
				assertThat(session.queryForMap("SELECT FOUND_ROWS() AS a, LAST_INSERT_ID() > 0 AS b").toString())
					.isEqualTo("{a=5, b=1}");
			}));
		}

		@Test
		void readOnlyTransactionCanCallAProcedure() {
			TransactionTemplate reading = new TransactionTemplate(this.instance.get(PlatformTransactionManager.class));
			reading.setReadOnly(true);
			this.instance.fenced(newKey(), () -> reading.executeWithoutResult(
					(status) -> assertThat(this.instance.jdbc().queryForList("CALL report()")).hasSize(5)));
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void procedureThatCommitsTheClaimHasAnUnknownOutcome(boolean inTransaction) throws SQLException {
			Map<Boolean, ThrowingConsumer<String>> call = Map.of(false,
					(key) -> this.instance.fenced(key, () -> this.instance.jdbc().execute("CALL settle(1)")), true,
					(key) -> this.instance.methods().now(key, () -> this.instance.jdbc().execute("CALL settle(1)")));
			call.get(inTransaction).accept(newKey());
			assertThat(this.instance.balance(1)).as("a valid holder").isEqualTo(1);

			String key = newKey();
			Callers.Caller stale;
			try (Connection gate = this.database.getConnection()) {
				on(gate).execute("DO GET_LOCK(DATABASE(), 20)");
				stale = this.callers.start(() -> call.get(inTransaction).accept(key));
				awaitStatement("DO GET_LOCK%");
				overtake(this.instance, key);
			}
			stale.assertFailsWith(LockOutcomeUnknownException.class);
			assertThat(this.instance.balance(1)).as("which no fence can prevent").isEqualTo(1);
		}

		@ParameterizedTest
		@ValueSource(strings = { "UPDATE account SET balance = 1 WHERE id = 4", "INSERT INTO account VALUES (4, 0)" })
		void batchThatLosesADeadlockReportsNoRow(String first) throws SQLException {
			AtomicReference<BatchUpdateException> failure = new AtomicReference<>();
			try (Connection rival = rivalWithRow(2)) {
				Callers.Caller holder = this.callers
					.start(() -> this.instance.fenced(newKey(), () -> withConnection((connection) -> {
						try (Statement batch = connection.createStatement()) {
							batch.addBatch(first);
							for (int id = 1; id <= 3; id++) {
								batch.addBatch("UPDATE account SET balance = 1 WHERE id = " + id);
							}
							failure.set(catchThrowableOfType(BatchUpdateException.class, batch::executeBatch));
						}
					})));
				awaitStatement("UPDATE account SET balance = 1 WHERE id = 2%");
				on(rival).update("UPDATE account SET balance = 0 WHERE id = 1");
				rival.rollback();
				holder.assertSucceeds();
			}
			assertThat(failure.get().getUpdateCounts()).containsOnly(Statement.EXECUTE_FAILED);
			assertThat(IntStream.rangeClosed(1, 4).map(this.instance::balance)).containsOnly(0);
		}

		/** Return a transaction that wins every deadlock, because it has done more. */
		Connection rivalWithRow(int id) throws SQLException {
			Connection rival = this.database.getConnection();
			rival.setAutoCommit(false);
			on(rival).update("INSERT INTO ballast VALUES (NULL)" + ", (NULL)".repeat(100));
			on(rival).update("UPDATE account SET balance = 2 WHERE id = ?", id);
			return rival;
		}

		void awaitStatement(String pattern) {
			Callers.soon()
				.until(() -> !this.observer
					.queryForList("SELECT 1 FROM information_schema.processlist WHERE db = DATABASE() AND info LIKE ?",
							pattern)
					.isEmpty());
		}

	}

	@Nested
	@UsesServer("postgresql")
	class PostgreSql extends Contract {

		PostgreSql() {
			super(Engine.POSTGRESQL);
		}

		@Override
		List<String> hiddenWrites() {
			return List.of("SELECT pay()", "SELECT * FROM pay()", "SELECT pay() FROM account WHERE id = 2",
					"CREATE TEMP TABLE IF NOT EXISTS a (b INT); " + WRITE, "SELECT E'it\\'s'; " + WRITE,
					"SELECT $q$it's$q$; " + WRITE, "/* /* nested */ it's */ " + WRITE, "EXPLAIN ANALYZE " + WRITE);
		}

		@Override
		List<String> commits() {
			return List.of("END", "COMMIT AND CHAIN", "SELECT 1; END");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDbContract {

		MySql() {
			super(Engine.MYSQL);
		}

		@Test
		void deadlockThatAClosedStreamHidesDoesNotRemoveTheFence() throws SQLException {
			String key = newKey();
			this.instance.methods().now(newKey(), Methods.NOTHING);
			try (Connection rival = rivalWithRow(5)) {
				Callers.Holder holder = this.callers.prepare((pause) -> this.instance.methods().now(key, () -> {
					this.instance.add(1, 1);
					readFirstRow("SELECT REPEAT('a', 50000) FROM account ORDER BY id FOR UPDATE");
					pause.run();
					this.instance.add(1, 1);
				}));
				awaitStatement("SELECT REPEAT%");
				on(rival).update("UPDATE account SET balance = 0 WHERE id = 1");
				rival.rollback();
				holder.awaitPause();
				overtake(this.instance, key);
				holder.resumeAndFailWith(StaleFencingTokenException.class);
			}
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		private void readFirstRow(String query) {
			ThrowingConsumer<Connection> read = (connection) -> {
				try (PreparedStatement statement = connection.prepareStatement(query)) {
					statement.setFetchSize(Integer.MIN_VALUE);
					ResultSet rows = statement.executeQuery();
					assertThat(rows.next()).isTrue();
				}
			};
			read.accept(DataSourceUtils.getConnection(this.instance.get(DataSource.class)));
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends InnoDbContract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

}
