package org.lockspring.databases;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.RetryableLockFailures;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Transactions under a token that is not committed yet. A method learns of its further
 * transactions, so no two tests use the same one as the first transaction of its lock.
 */
@Tag("slow")
class BorrowerTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Override
		Runnable disconnection() {
			Long session = this.instance.jdbc().queryForObject("SELECT pg_backend_pid()", Long.class);
			return () -> {
				this.observer.queryForList("SELECT pg_terminate_backend(?::int)", session);
				Callers.soon()
					.until(() -> this.observer.queryForList("SELECT 1 FROM pg_locks WHERE pid = ?", session).isEmpty());
			};
		}

		@Test
		void failureLogAfterAnErrorCommitsAndKeepsTheStalledHolderOut() {
			String key = newKey();
			this.instance.methods().waitingWithTimeout(newKey(), Methods.NOTHING);
			Holder stalled = stall(key);
			assertThatExceptionOfType(DataAccessException.class)
				.isThrownBy(() -> this.instance.methods().waitingWithTimeout(key, () -> {
					try {
						this.instance.jdbc().execute("SELECT 1 / 0");
					}
					finally {
						this.instance.methods().inNewTransaction(() -> addTen(() -> {
							stalled.succeeds().complete(true);
							Callers.soon().until(() -> stalled.caller().isDone() || waitingSessions() > 0);
						}));
					}
				}));
			stalled.caller().assertFailsWith(StaleFencingTokenException.class);
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		/** The driver reports the rollback of an aborted transaction as a commit. */
		@Test
		void taskFailsIfItsLenderIgnoresAnError() {
			String key = newKey();
			this.instance.methods().waitBrieflyWithTimeout(newKey(), Methods.NOTHING);
			Holder stalled = stall(key);
			List<Holder> tasks = new ArrayList<>();
			Throwable unused = catchThrowable(() -> this.instance.methods().waitBrieflyWithTimeout(key, () -> {
				tasks.add(task(this::addTenInTransaction));
				assertThatException().isThrownBy(() -> this.instance.jdbc().execute("SELECT 1 / 0"));
			}));
			commitStalled(stalled);
			assertRefused(tasks.get(0), 1);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDb {

		MySql() {
			super(Engine.MYSQL);
		}

		@ParameterizedTest
		@ValueSource(strings = { "jdbc", "transaction" })
		@ExtendWith(OutputCaptureExtension.class)
		void oldSnapshotIsCountedAndItsRemedyLoggedOnceForEachTransaction(String backend, CapturedOutput output) {
			Instance shop = backend.equals("jdbc") ? this.other : start(backend);
			String key = newKey();
			for (String name : List.of("order", "order", "refund")) {
				TransactionTemplate caller = new TransactionTemplate(shop.get(PlatformTransactionManager.class));
				caller.setName(name);
				assertThatException().isThrownBy(() -> caller.executeWithoutResult((status) -> {
					shop.balance(1);
					this.callers.complete(() -> shop.methods().now(key, () -> shop.increment(1)));
					shop.methods().now(key, () -> shop.increment(1));
				})).isInstanceOf(TransactionConflict.class);
			}
			assertThat(output.getAll().lines().filter((line) -> line.contains("WARN") && line.contains("status 409")))
				.allMatch((line) -> line.contains("before the transaction begins"))
				.satisfiesExactly((line) -> assertThat(line).contains("'order'"),
						(line) -> assertThat(line).contains("'refund'"));
			assertThat(shop.get(SimpleMeterRegistry.class).find("lock.hold.conflict").counters()).map(Counter::count)
				.containsExactly(3.0);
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

		@Override
		Runnable disconnection() {
			Long session = this.instance.jdbc().queryForObject("SELECT CONNECTION_ID()", Long.class);
			return () -> disconnect(session);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		Instance instance;

		Instance other;

		Contract(Engine engine) {
			super(engine);
		}

		/** Return an action that ends the connection of the current transaction. */
		abstract Runnable disconnection();

		@BeforeAll
		void startInstances() {
			this.instance = start("jdbc");
			this.other = start("jdbc");
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void taskFailsIfItsLenderRollsBack(boolean inside) {
			String key = newKey();
			this.instance.methods().now(newKey(), Methods.NOTHING);
			Holder stalled = stall(key);
			List<Holder> tasks = new ArrayList<>();
			Runnable call = () -> this.instance.methods().now(key, () -> {
				tasks.add(task(this::addTenInTransaction));
				throw new IllegalStateException();
			});
			assertThatIllegalStateException().isThrownBy(inside ? () -> this.instance.inTransaction(call) : call::run);
			commitStalled(stalled);
			assertRefused(tasks.get(0), 1);
		}

		@Test
		void taskFailsAlthoughItFindsAnotherLender() {
			String key = newKey();
			List<Holder> tasks = new ArrayList<>();
			assertThatIllegalStateException().isThrownBy(() -> insideTransaction(key, () -> {
				tasks.add(task(this::addTenInTransaction));
				tasks.add(task((pause) -> {
					pause.run();
					this.instance.inTransaction(() -> assertRefused(tasks.get(0), 0));
				}));
				throw new IllegalStateException();
			}));
			tasks.get(1).commit();
		}

		@Test
		void taskFailsAlthoughItsLenderClaimsAgainAfterTheRollbackAndCanBeRepeated() {
			List<LockLease> leases = new ArrayList<>();
			List<Holder> tasks = new ArrayList<>();
			assertThatIllegalStateException().isThrownBy(() -> this.instance.inTransaction(() -> {
				leases.add(this.instance.get(LockTemplate.class).acquire(StaleTransactionContract.request(newKey())));
				tasks.add(this.callers.hold((pause) -> CurrentLock.with(leases.get(0), () -> {
					addTenInTransaction(pause);
					return true;
				})));
				throw new IllegalStateException();
			}));
			try (LockLease lease = leases.get(0)) {
				assertRefused(tasks.get(0), 0);
				addTenInTransaction(() -> assertThat(lease.isValid()).isTrue());
			}
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		@Test
		void innerTransactionFailsIfItsLenderLosesItsConnection() {
			String key = newKey();
			Holder stalled = stall(key);
			List<Throwable> failures = new ArrayList<>();
			assertThatException().isThrownBy(() -> insideTransaction(key, () -> {
				Runnable disconnection = disconnection();
				failures.add(catchThrowable(() -> this.instance.methods().inNewTransaction(() -> addTen(() -> {
					disconnection.run();
					commitStalled(stalled);
				}))));
			}));
			assertThat(this.instance.balance(1)).isOne();
			assertThat(failures).singleElement().isInstanceOf(TransactionConflict.class);
		}

		@Test
		void taskFailsOnlyIfASavepointHasUndoneTheClaimOfItsCommittedLender() {
			String key = newKey();
			List<Holder> tasks = new ArrayList<>();
			Methods methods = this.instance.methods();
			Runnable submit = () -> tasks.add(task(this::addTenInTransaction));
			this.instance.inTransaction(() -> {
				rollBackToSavepoint(() -> {
					methods.skipIfBusy(newKey(), submit);
					methods.skipIfBusy(key, Methods.NOTHING);
				});
				methods.skipIfBusy(key, submit);
				rollBackToSavepoint(Methods.NOTHING);
			});
			// After the lender's commit, the call as a whole must not be repeated
			tasks.get(0).succeeds().complete(true);
			assertThat(tasks.get(0).caller().outcome()).containsInstanceOf(TransactionConflict.class);
			assertThat(committedBalance()).isZero();
			tasks.get(1).commit();
		}

		@Test
		void taskOutlivesACommittedLender() {
			this.instance.methods().waiting(newKey(), Methods.NOTHING);
			List<Holder> tasks = new ArrayList<>();
			this.instance.methods().waiting(newKey(), () -> tasks.add(task(this::addTenInTransaction)));
			tasks.get(0).commit();
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		@Test
		void taskOutlivesAFailedLenderWhoseTokenWasCommittedAhead() {
			List<Holder> tasks = new ArrayList<>();
			assertThatIllegalStateException()
				.isThrownBy(() -> this.instance.methods().skipIfBusy(newKey(), () -> this.instance.inTransaction(() -> {
					tasks.add(task(this::addTenInTransaction));
					throw new IllegalStateException();
				})));
			tasks.get(0).commit();
			assertThat(this.instance.balance(1)).isEqualTo(10);
		}

		/** Return a holder whose lock the store has lost, and which then adds 1. */
		Holder stall(String key) {
			Holder stalled = this.callers.hold((pause) -> this.other.methods().skipIfBusy(key, () -> {
				pause.run();
				this.other.inTransaction(() -> this.other.increment(1));
			}));
			this.instance.expire(key);
			return stalled;
		}

		/** Its call also learns that it has lost the lock. */
		void commitStalled(Holder stalled) {
			stalled.succeeds().complete(true);
			stalled.caller().outcome();
			assertThat(committedBalance()).isOne();
		}

		/** Start a task with the thread's locks, and return when it pauses. */
		Holder task(Consumer<Runnable> work) {
			List<Runnable> pause = new ArrayList<>();
			Runnable task = new LeaseTaskDecorator().decorate(() -> work.accept(pause.get(0)));
			return this.callers.hold((given) -> {
				pause.add(given);
				task.run();
			});
		}

		void addTenInTransaction(Runnable afterRead) {
			this.instance.inTransaction(() -> addTen(afterRead));
		}

		void addTen(Runnable afterRead) {
			int read = this.instance.balance(1);
			afterRead.run();
			this.instance.jdbc().update("UPDATE account SET balance = ? WHERE id = 1", read + 10);
		}

		void assertRefused(Holder task, int balance) {
			task.succeeds().complete(true);
			Throwable failure = task.caller().outcome().orElse(null);
			assertThat(committedBalance()).isEqualTo(balance);
			assertThat(failure).isInstanceOf(TransactionConflict.class).matches(new RetryableLockFailures());
		}

		private Integer committedBalance() {
			return this.observer.queryForObject("SELECT balance FROM account WHERE id = 1", Integer.class);
		}

		private void insideTransaction(String key, Runnable work) {
			this.instance.inTransaction(() -> this.instance.methods().skipIfBusy(key, work));
		}

		private void rollBackToSavepoint(Runnable work) {
			TransactionTemplate nested = new TransactionTemplate(this.instance.get(PlatformTransactionManager.class));
			nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
			nested.executeWithoutResult((status) -> {
				work.run();
				status.setRollbackOnly();
			});
		}

	}

}
