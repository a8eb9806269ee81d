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

/** Locks inside a transaction at InnoDB's default, REPEATABLE READ. */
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
