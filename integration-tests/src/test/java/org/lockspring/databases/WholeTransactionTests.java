package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * A transfer is whole or absent, whichever statement gets the error that ends its
 * transaction. The programs catch no error of their own statements in that transaction.
 */
@Tag("slow")
class WholeTransactionTests {

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL, "jdbc:mysql://a,a/bank?failOverReadOnly=false&sslMode=DISABLED",
					"jdbc:mysql:loadbalance://a,a/bank?useServerPrepStmts=true",
					"jdbc:mysql://a/bank?autoReconnect=true");
		}

		/** A trigger lets the claim that the inner commit repeats wait for a rival. */
		@Test
		void deadlockOfASuspendedTransaction() throws SQLException {
			try (Instance instance = new Instance(Disguise.withoutWitnesses(this.database, MethodInvocation::proceed),
					"memory"); Connection rival = this.database.getConnection()) {
				this.observer.execute("CREATE TRIGGER contend BEFORE UPDATE ON lock_fence FOR EACH ROW "
						+ "IF @contends THEN UPDATE account SET balance = 0 WHERE id = 5; END IF");
				rival.setAutoCommit(false);
				// InnoDB rolls back the transaction that has changed fewer rows
				IntStream.range(0, 50)
					.forEach((i) -> on(rival).update("UPDATE account SET balance = ? WHERE id = 5", i));
				Throwable failure = catchThrowable(() -> instance.methods().now(newKey(), () -> {
					instance.add(1, -30);
					instance.jdbc().execute("SET @contends = TRUE");
					this.callers.start(() -> {
						on(rival).update("UPDATE account SET balance = 1 WHERE id = 1");
						on(rival).execute("ROLLBACK");
					});
					instance.methods().inNewTransaction(() -> instance.add(3, 1));
					instance.add(2, 30);
				}));
				assertThat(balances()).containsExactly(0, 0, 1);
				assertThat(failure).isNotNull();
			}
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		private static final String REPLAY = "jdbc:mariadb:sequential://a/bank?transactionReplay=true";

		MariaDb() {
			super(Engine.MARIADB, "jdbc:mariadb:sequential://a/bank", REPLAY);
		}

		/** The first transaction is about to commit, and waits for that check. */
		@Test
		void connectionEndsUnderTheCheckOfAnotherThread() {
			Thread first = Thread.currentThread();
			AtomicBoolean cut = new AtomicBoolean();
			HikariDataSource pool = Disguise.withoutWitnesses(withUrl("jdbc:mariadb:sequential://a/bank"), (call) -> {
				Connection connection = (Connection) call.getThis();
				if (Thread.currentThread().getName().startsWith("lock-claim")
						&& call.getMethod().getName().equals("prepareStatement") && cut.compareAndSet(false, true)) {
					Callers.soon().until(() -> Arrays.toString(first.getStackTrace()).contains("Claim.close"));
					disconnect(session(connection));
				}
				// As version 3.4.1 of this driver, which sees no transaction to commit
				return (call.getMethod().getName().equals("commit") && connection.isClosed()) ? null : call.proceed();
			});
			try (Instance instance = new Instance(pool, "memory", "lock.intended.inner-commit=*")) {
				Throwable failure = catchThrowable(
						() -> instance.inTransaction(() -> instance.methods().now(newKey(), () -> {
							instance.add(1, 30);
							this.callers.complete(new LeaseTaskDecorator()
								.decorate(() -> instance.inTransaction(() -> instance.add(3, 1))));
						})));
				assertThat(balances()).containsExactly(0, 0, 1);
				assertThat(failure).isNotNull();
			}
		}

		/** Hibernate writes after the last check of the lock. */
		@ParameterizedTest
		@CsvSource({ "jdbc, true, 10", "jdbc, false, 1", "transaction, true, 10", "transaction, false, 1" })
		void replayCommitsUnlessAnotherHolderHas(String backend, boolean overtaken, int balance) {
			Statements sent = new Statements();
			try (Instance replaying = new Instance(Disguise.pool(withUrl(REPLAY), sent), backend, JpaAccounts.PROPERTY);
					Instance successor = new Instance(Instance.pool(this.database, 4), backend)) {
				String key = newKey();
				Throwable failure = catchThrowable(() -> replaying.methods().now(key, () -> {
					JpaAccounts.add(replaying, 1, 1);
					long session = session(DataSourceUtils.getConnection(replaying.dataSource()));
					sent.before("update account", () -> this.callers.complete(() -> {
						disconnect(session);
						if (overtaken && backend.equals("jdbc")) {
							successor.expire(key);
						}
						if (overtaken) {
							successor.methods().waiting(key, () -> successor.add(1, 10));
						}
					}));
				}));
				assertThat(successor.balance(1)).isEqualTo(balance);
				assertThat(failure != null).as("fails: %s", failure).isEqualTo(overtaken);
			}
		}

	}

	/**
	 * Its driver never reconnects, but it turns the commit after an error into a
	 * rollback.
	 */
	@Nested
	@UsesServer("postgresql")
	class Postgres extends DatabaseFixture {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@ParameterizedTest
		@CsvSource({ "false, false", "true, false", "false, true" })
		void caughtTimeoutOfAClaimFailsTheCommitUnlessItIsUndone(boolean jpa, boolean undone) throws SQLException {
			HikariDataSource pool = Instance.pool(this.database, 4);
			pool.setConnectionInitSql("SET lock_timeout = '100ms'");
			try (Instance instance = new Instance(pool, "memory", jpa ? JpaAccounts.PROPERTY : "");
					Connection blocker = this.database.getConnection()) {
				blocker.setAutoCommit(false);
				on(blocker).execute("LOCK TABLE lock_fence IN SHARE MODE");
				Throwable failure = catchThrowable(() -> instance.inTransaction(() -> {
					instance.add(1, 30);
					instance.jdbc().execute("SAVEPOINT unclaimed");
					assertThatExceptionOfType(LockUnavailableException.class)
						.isThrownBy(() -> instance.methods().skipIfBusy(newKey(), Methods.NOTHING));
					if (undone) {
						instance.jdbc().execute("ROLLBACK TO unclaimed");
					}
				}));
				assertThat(instance.balance(1)).isEqualTo(undone ? 30 : 0);
				assertThat(String.valueOf(failure)).contains(undone ? "null" : "Run the whole transaction again");
			}
		}

		@Test
		void failedRepetitionOfAClaimFailsItsSuspendedTransaction() {
			Instance instance = closeAtTheEnd(
					new Instance(Disguise.withoutWitnesses(this.database, MethodInvocation::proceed), "memory"));
			this.observer.execute("ALTER TABLE lock_fence ADD CHECK (current_setting('test.fails', TRUE) <> 'on')");
			assertThatException().isThrownBy(() -> instance.methods().now(newKey(), () -> {
				instance.add(1, 30);
				instance.jdbc().execute("SET LOCAL test.fails = 'on'");
				instance.methods().inNewTransaction(() -> instance.add(3, 1));
			}));
			assertThat(List.of(instance.balance(1), instance.balance(3))).containsExactly(0, 1);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private final List<String> urls;

		Contract(Engine engine, String... urls) {
			super(engine);
			this.urls = List.of(urls).subList(0, Repetitions.count(1, urls.length));
		}

		/** Together, the two servers usually cover each pair of settings. */
		Stream<Arguments> settings() {
			List<Arguments> settings = new ArrayList<>();
			for (String url : this.urls) {
				for (boolean jpa : List.of(false, true)) {
					boolean terminates = jpa == (this.engine == Engine.MARIADB);
					settings.add(Arguments.of(url, "memory", jpa, terminates));
					if (Repetitions.isFull()) {
						settings.add(Arguments.of(url, "memory", jpa, !terminates));
						settings.add(Arguments.of(url, "transaction", jpa, false));
					}
				}
			}
			return settings.stream();
		}

		@ParameterizedTest(name = "{0}, {1}, JPA {2}, termination {3}")
		@MethodSource("settings")
		void connectionEndsBeforeEachStatement(String url, String backend, boolean jpa, boolean terminates) {
			Disconnections cuts = new Disconnections(this);
			List<String> violations = new ArrayList<>();
			try (Instance instance = new Instance(Disguise.pool(withUrl(url), cuts), backend,
					jpa ? JpaAccounts.PROPERTY : "", "lock.fencing.jdbc.terminate-stale-transactions=" + terminates)) {
				for (Lock lock : Lock.values()) {
					for (Audit audit : Audit.values()) {
						// Only the marks depend on callbacks
						if (terminates || audit != Audit.WITH_CALLBACK) {
							violations.addAll(cutEverywhere(new Transfer(instance, jpa, lock, audit), cuts));
						}
					}
				}
			}
			assertThat(violations).isEmpty();
		}

		private List<String> cutEverywhere(Transfer transfer, Disconnections cuts) {
			// Later calls send fewer statements, which would shift the positions
			transfer.run(newKey());
			List<String> violations = new ArrayList<>();
			for (int index = 0;; index++) {
				this.observer.update("UPDATE account SET balance = 0");
				AtomicReference<Throwable> failure = new AtomicReference<>();
				Optional<String> cut = cuts.before(index,
						() -> failure.set(catchThrowable(() -> transfer.run(newKey()))));
				List<Integer> balances = balances().subList(0, 2);
				if (!balances.equals((failure.get() == null) ? List.of(-30, 30) : List.of(0, 0))) {
					violations.add("%s, %s, cut before %d %s: %s after %s%n".formatted(transfer.lock(),
							transfer.audit(), index, cut.orElse("nothing"), balances, failure));
				}
				if (cut.isEmpty()) {
					assertThat(failure.get()).as("the failure of a healthy call").isNull();
					assertThat(index).as("cuts: two updates and the commit").isGreaterThanOrEqualTo(3);
					return violations;
				}
			}
		}

		List<Integer> balances() {
			return this.observer.queryForList("SELECT balance FROM account WHERE id <= 3 ORDER BY id", Integer.class);
		}

	}

	private enum Lock {

		AROUND, ONCE,

		/** Only the audit has the lock, and the transfer goes on if that fails. */
		INSIDE,

		/** The same without a claim: the lock only reads the entities again. */
		INSIDE_WITHOUT_TOKEN

	}

	private enum Audit {

		NONE, IN_NEW_TRANSACTION, WITH_CALLBACK

	}

	private record Transfer(Instance instance, boolean jpa, Lock lock, Audit audit) {

		void run(String key) {
			Methods methods = this.instance.methods();
			switch (this.lock) {
				case AROUND -> methods.now(key, () -> transfer(this::writeAudit));
				case ONCE -> methods.once(key, () -> transfer(this::writeAudit));
				case INSIDE_WITHOUT_TOKEN -> this.instance
					.inTransaction(() -> transfer(() -> this.instance.get(LockTemplate.class).execute(key, (lease) -> {
						writeAudit();
						return null;
					})));
				case INSIDE ->
					this.instance.inTransaction(() -> transfer(() -> methods.skipIfBusy(key, this::writeAudit)));
			}
		}

		private void transfer(Runnable optional) {
			if (this.jpa) {
				JpaAccounts.add(this.instance, 1, -30).flush();
			}
			else {
				this.instance.add(1, -30);
			}
			var unused = catchThrowable(optional::run);
			if (this.jpa) {
				JpaAccounts.add(this.instance, 2, 30);
			}
			else {
				this.instance.add(2, 30);
			}
		}

		private void writeAudit() {
			if (this.audit != Audit.NONE) {
				this.instance.methods().inNewTransaction(() -> {
					this.instance.add(3, 1);
					if (this.audit == Audit.WITH_CALLBACK) {
						TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
							@Override
							public void afterCommit() {
							}
						});
					}
				});
			}
		}

	}

}
