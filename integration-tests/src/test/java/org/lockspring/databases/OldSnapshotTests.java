package org.lockspring.databases;

import java.sql.Connection;
import java.util.List;

import javax.sql.DataSource;

import jakarta.persistence.EntityManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.RetryableLockFailures;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingSupplier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Locks inside a transaction at REPEATABLE READ, which is InnoDB's default. */
@Tag("slow")
class OldSnapshotTests {

	abstract static class Contract extends DatabaseFixture {

		private Instance instance;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void start() {
			this.instance = closeAtTheEnd(new Instance(Instance.pool(this.database, 4), "memory", JpaAccounts.PROPERTY,
					"lock.intended.old-snapshot=versioned"));
			this.observer.execute("CREATE FUNCTION balance(n INT) RETURNS INT BEGIN DECLARE a INT; "
					+ "SELECT balance INTO a FROM account WHERE id = n; RETURN a; END");
			this.observer.execute("CREATE PROCEDURE read_balance(n INT) SELECT balance FROM account WHERE id = n");
			this.observer.execute("CREATE TABLE payment (amount INT)");
			this.observer.execute("CREATE TRIGGER book AFTER INSERT ON payment FOR EACH ROW BEGIN DECLARE a INT; "
					+ "SELECT balance INTO a FROM account WHERE id = 1; "
					+ "IF NEW.amount > 0 THEN UPDATE account SET balance = a + NEW.amount WHERE id = 1; END IF; END");
		}

		static List<String> hiddenQueries() {
			return List.of("SELECT balance(1)", "CALL read_balance(1)",
					"SELECT (SELECT balance FROM account WHERE id = 1) FROM account WHERE id = 5 FOR UPDATE",
					"SELECT LENGTH('\\'') * balance FROM account WHERE id = 1",
					"#comment\nSELECT balance FROM account WHERE id = 1",
					"SELECT f.delete FROM (SELECT balance AS `delete` FROM account WHERE id = 1) f");
		}

		@ParameterizedTest
		@MethodSource("hiddenQueries")
		void hiddenQueryLosesNoUpdate(String query) {
			Runnable read = () -> this.instance.jdbc().queryForList(query);
			Runnable increment = () -> this.instance.jdbc()
				.update("UPDATE account SET balance = ? WHERE id = 1",
						this.instance.jdbc().queryForObject(query, Integer.class) + 1);
			assertCorrectnessRefuses(read, increment, 1);

			assertRefused(() -> this.instance.inTransaction(() -> {
				read.run();
				locked(increment);
			}), "its snapshot can be older");
		}

		/** The wrapper sees only writes, so nothing starts the comparison earlier. */
		@ParameterizedTest
		@ValueSource(ints = { 1, 2 })
		void snapshotOfATriggerIsComparedBeforeTheCommit(int keys) {
			assertCorrectnessRefuses(() -> this.instance.jdbc().update("INSERT INTO payment VALUES (0)"),
					() -> this.instance.jdbc().update("INSERT INTO payment VALUES (1)"), keys);
		}

		private void assertCorrectnessRefuses(Runnable read, Runnable increment, int keys) {
			String key = newKey();
			assertThatExceptionOfType(CannotAcquireLockException.class)
				.isThrownBy(() -> this.instance.inTransaction(() -> {
					read.run();
					this.callers.complete(() -> this.instance.methods().now(key, () -> this.instance.add(1, 10)));
					this.instance.methods().waitingForBoth(key, (keys == 1) ? key : newKey(), increment);
				}));
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		@Test
		void isolationLevelThatSqlHasChosenCounts() {
			this.instance.inTransaction(() -> {
				this.instance.jdbc().execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
				this.instance.balance(2);
				commitOfLastHolder();
				locked(() -> this.instance.increment(1));
			});
			assertThat(this.instance.balance(1)).isEqualTo(11);
		}

		@Test
		void queryOnTheSnapshotOfTheCallerIsRefused() {
			assertRefused(() -> afterRead(() -> locked(() -> this.instance.increment(1))), "runs a query");
		}

		@Test
		void queryOnTheSnapshotOfAnEarlierLockIsRefused() {
			assertRefused(() -> this.instance.inTransaction(() -> {
				locked(() -> this.instance.increment(2));
				commitOfLastHolder();
				locked(() -> this.instance.increment(1));
			}), "runs a query");
		}

		@ParameterizedTest
		@ValueSource(ints = { 0, 5 })
		void changeOfAnEntityFromTheSnapshotIsRefused(int changeOfTheCaller) {
			assertRefused(() -> this.instance.inTransaction(() -> {
				JpaAccounts.add(this.instance, 1, changeOfTheCaller);
				commitOfLastHolder();
				locked(() -> JpaAccounts.add(this.instance, 1, 1));
				locked(Methods.NOTHING);
			}), "changes an entity");
		}

		private void assertRefused(Runnable program, String action) {
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(program::run)
				.withMessageContainingAll(action, "outermost method", "joinTransaction = false", "READ_COMMITTED")
				.matches(new RetryableLockFailures().negate());
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		@Test
		void codeThatDoesNotUseTheSnapshotWorks() {
			afterRead(() -> {
				JpaAccounts.add(this.instance, 3, 1);
				locked(() -> locked(Methods.NOTHING));
				locked(() -> this.instance.add(1, 1));
				locked(() -> this.instance.jdbc()
					.update("UPDATE account SET balance = ? WHERE id = 1", this.instance.jdbc()
						.queryForObject("SELECT balance + 1 FROM account WHERE id = 1 FOR UPDATE", Integer.class)));
				this.instance.balance(2);
			});
			assertThat(List.of(this.instance.balance(1), this.instance.balance(3))).containsExactly(12, 1);
		}

		@Test
		void callerThatHasOnlyWrittenWorks() {
			String key = newKey();
			this.instance.inTransaction(() -> {
				this.instance.add(2, 1);
				this.instance.jdbc()
					.batchUpdate("INSERT INTO account (id, balance) VALUES (6, 0)", "DELETE FROM account WHERE id = 6");
				this.instance.jdbc().queryForList("SELECT extract(year from now())");
				commitOfLastHolder();
				locked(LockRequest.of(key), () -> this.instance.increment(1));
				locked(LockRequest.of(key), () -> this.instance.increment(1));
			});
			assertThat(this.instance.balance(1)).isEqualTo(12);
		}

		@ParameterizedTest
		@ValueSource(
				ints = { TransactionDefinition.ISOLATION_READ_COMMITTED, TransactionDefinition.ISOLATION_SERIALIZABLE })
		void otherIsolationLevelsWork(int isolation) {
			TransactionTemplate order = new TransactionTemplate(this.instance.get(PlatformTransactionManager.class));
			order.setIsolationLevel(isolation);
			order.executeWithoutResult((status) -> {
				this.instance.balance(2);
				commitOfLastHolder();
				locked(() -> this.instance.increment(1));
			});
			assertThat(this.instance.balance(1)).isEqualTo(11);
		}

		@Test
		void permitsAndDeclaredLocksMayRead() {
			afterRead(() -> {
				locked(LockRequest.of(newKey()).withPermits(2), () -> this.instance.increment(3));
				locked(LockRequest.of(newKey()).withName("versioned"), () -> this.instance.increment(3));
			});
			assertThat(this.instance.balance(3)).isEqualTo(2);
		}

		@Test
		void unwrappedConnectionKeepsItsSnapshot() {
			assertRefused(() -> afterRead(() -> {
				ThrowingSupplier
					.of(() -> DataSourceUtils.getConnection(this.instance.get(DataSource.class))
						.unwrap(Connection.class))
					.get();
				locked(() -> this.instance.increment(1));
			}), "runs a query");
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void claimDoesNotTakeTheSnapshot(boolean withEntity) {
			String key = newKey();
			this.instance.inTransaction(() -> {
				if (withEntity) {
					JpaAccounts.Account account = new JpaAccounts.Account();
					account.id = Integer.parseInt(key.substring("key:".length()));
					EntityManager entities = JpaAccounts.entities(this.instance);
					entities.persist(account);
					entities.flush();
				}
				this.instance.add(2, 1);
				this.instance.methods().now(key, () -> {
					this.instance.methods().inNewTransaction(() -> this.instance.increment(1));
					this.instance.increment(1);
				});
			});
			assertThat(this.instance.balance(1)).isEqualTo(2);
		}

		/** The wrapper sees only a write, and the exact test still decides. */
		@Test
		void snapshotThatNoStatementRevealsIsFoundByCorrectness() {
			String key = newKey();
			assertThatExceptionOfType(CannotAcquireLockException.class)
				.isThrownBy(() -> this.instance.inTransaction(() -> {
					this.instance.add(2, 1);
					this.instance.jdbc().execute((Connection connection) -> {
						return on(connection.getMetaData().getConnection()).queryForList("SELECT * FROM account");
					});
					this.callers.start(() -> this.instance.methods().now(key, () -> this.instance.add(1, 10)))
						.assertSucceeds();
					this.instance.methods().now(key, () -> this.instance.increment(1));
				}));
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		private void afterRead(Runnable work) {
			this.instance.inTransaction(() -> {
				this.instance.balance(2);
				commitOfLastHolder();
				work.run();
			});
		}

		private void commitOfLastHolder() {
			this.observer.update("UPDATE account SET balance = 10 WHERE id = 1");
		}

		private void locked(Runnable work) {
			locked(LockRequest.of(newKey()), work);
		}

		private void locked(LockRequest request, Runnable work) {
			this.instance.get(LockTemplate.class).executeWithoutResult(request, (lease) -> work.run());
		}

	}

	@Nested
	@UsesServer("postgresql")
	class PostgreSql extends DatabaseFixture {

		private static final String BOOK = "INSERT INTO booking SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM booking)";

		private Instance instance;

		PostgreSql() {
			super(Engine.POSTGRESQL);
		}

		@BeforeAll
		void start() {
			this.instance = start("memory");
			this.observer.execute("CREATE TABLE booking (seat INT)");
			this.observer.execute("CREATE PROCEDURE book() LANGUAGE SQL AS '" + BOOK + "'");
		}

		@ParameterizedTest
		@ValueSource(strings = { "SELECT * FROM booking", BOOK, "CALL book()",
				"SELECT (SELECT COUNT(*) FROM booking) FROM account FOR UPDATE" })
		void queryOnTheSnapshotOfACallerThatHasOnlyWrittenIsRefused(String sql) {
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> afterBooking(TransactionDefinition.ISOLATION_REPEATABLE_READ, sql))
				.withMessageContainingAll("its snapshot can be older", "may have committed", "READ_COMMITTED");

			afterBooking(TransactionDefinition.ISOLATION_READ_COMMITTED, sql);
			assertThat(this.observer.queryForList("SELECT * FROM booking")).hasSize(1);
		}

		@Test
		void atomicUpdatesLockingQueriesAndSerializableWork() {
			afterBooking(TransactionDefinition.ISOLATION_REPEATABLE_READ,
					"SELECT * FROM account FOR UPDATE; UPDATE account SET balance = balance + 1 WHERE id = 1");
			afterBooking(TransactionDefinition.ISOLATION_SERIALIZABLE, "SELECT * FROM account");
			assertThat(List.of(this.instance.balance(1), this.instance.balance(2))).containsExactly(1, 2);
		}

		private void afterBooking(int isolation, String sql) {
			this.observer.update("DELETE FROM booking");
			TransactionTemplate order = new TransactionTemplate(this.instance.get(PlatformTransactionManager.class));
			order.setIsolationLevel(isolation);
			order.executeWithoutResult((status) -> {
				this.instance.add(2, 1);
				this.observer.update(BOOK);
				this.instance.get(LockTemplate.class)
					.executeWithoutResult(LockRequest.of(newKey()), (lease) -> this.instance.jdbc().execute(sql));
			});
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
