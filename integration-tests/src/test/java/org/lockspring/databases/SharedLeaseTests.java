package org.lockspring.databases;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Threads run transactions under the leases of one call, with takeovers and without. */
@Tag("slow")
class SharedLeaseTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Test
		void auditOfAnErrorInsideASavepointCommitsBeforeOrAfterTheRollbackToIt() {
			Instance instance = closeAtTheEnd(
					new Instance(Instance.pool(this.database, 2), "jdbc", "lock.fencing.claim-timeout=1s"));
			TransactionTemplate savepoint = new TransactionTemplate(instance.get(PlatformTransactionManager.class));
			savepoint.setPropagationBehavior(TransactionTemplate.PROPAGATION_NESTED);
			Runnable audit = () -> instance.methods().inNewTransaction(() -> instance.add(2, 1));
			Runnable failing = () -> instance.jdbc().update("INSERT INTO account VALUES (1, 0)");
			instance.methods().now(newKey(), () -> {
				assertThatExceptionOfType(DuplicateKeyException.class)
					.isThrownBy(() -> savepoint.executeWithoutResult((status) -> failing.run()));
				audit.run();
			});
			instance.methods().now(newKey(), () -> savepoint.executeWithoutResult((status) -> {
				assertThatExceptionOfType(DuplicateKeyException.class).isThrownBy(failing::run);
				audit.run();
				status.setRollbackOnly();
			}));
			assertThat(instance.balance(2)).isEqualTo(2);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

		/** Connector/J would give one thread the other one's response. */
		@Test
		void borrowerSendsNothingWhileTheOwnerAsksWhetherItsConnectionIsReadOnly() {
			Map<Thread, Runnable> pauses = new ConcurrentHashMap<>();
			AtomicReference<Object> asked = new AtomicReference<>();
			List<Object> overlapping = new CopyOnWriteArrayList<>();
			Instance instance = closeAtTheEnd(new Instance(Disguise.withoutWitnesses(this.database, (call) -> {
				String method = call.getMethod().getName();
				if (method.equals("isReadOnly") && pauses.containsKey(Thread.currentThread())) {
					asked.set(call.getThis());
					pauses.remove(Thread.currentThread()).run();
					asked.set(null);
				}
				if (method.equals("prepareStatement") && call.getThis().equals(asked.get())) {
					overlapping.add(call.getArguments()[0]);
				}
				return call.proceed();
			}), "jdbc"));
			try (LockLease lease = acquire(instance)) {
				// Only a transaction whose manager has no listeners is asked again
				TransactionTemplate unfollowed = new TransactionTemplate(
						new JdbcTransactionManager(instance.dataSource()));
				Holder owner = this.callers.hold((pause) -> unfollowed.executeWithoutResult((status) -> {
					try (CurrentLock.Scope scope = CurrentLock.attach(lease)) {
						pauses.put(Thread.currentThread(), pause);
						acquire(instance).close();
					}
				}));
				this.callers.complete(() -> inTransaction(instance, List.of(lease), () -> instance.add(1, 1)));
				owner.commit();
			}
			assertThat(overlapping).isEmpty();
			assertThat(instance.balance(1)).isOne();
		}

		@Test
		void deadlockOfAClaimAtTheCommitReachesTheCaller() {
			Instance instance = instance(false);
			try (LockLease lease = acquire(instance)) {
				Holder owner = this.callers.hold((pause) -> inTransaction(instance, List.of(lease), pause));
				Holder borrower = this.callers.hold((pause) -> inTransaction(instance, List.of(lease), () -> {
					instance.add(1, 10);
					pause.run();
				}));
				owner.commit();
				// InnoDB rolls back the transaction that has changed fewer rows
				Holder rival = this.callers.hold((pause) -> instance.inTransaction(() -> {
					IntStream.rangeClosed(2, 5).forEach((account) -> instance.add(account, 1));
					instance.jdbc()
						.queryForList("SELECT 1 FROM lock_fence WHERE resource = ? FOR UPDATE", lease.name());
					pause.run();
					instance.add(1, 1);
				}));
				rival.succeeds().complete(true);
				awaitBlocked("UPDATE account");
				borrower.resumeAndFailWith(PessimisticLockingFailureException.class);
				rival.commit();
			}
			assertThat(instance.balance(1)).isOne();
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDbWithMySqlDriver extends Contract {

		MariaDbWithMySqlDriver() {
			super(Engine.MARIADB);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return (DriverManagerDataSource) MariaDbServer.mysqlDriverDataSource();
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private Instance plain;

		private Instance terminating;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplications() {
			this.plain = start("jdbc");
			this.terminating = closeAtTheEnd(new Instance(Instance.pool(this.database, 8), "jdbc",
					"lock.fencing.jdbc.terminate-stale-transactions=true"));
		}

		Instance instance(boolean takeovers) {
			return takeovers ? this.terminating : this.plain;
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void transactionsThatFindDifferentKeysClaimedDoNotDeadlock(boolean takeovers) {
			commitWithDifferentKeysClaimed(instance(takeovers));
		}

		@Test
		void neitherDoThoseThatHaveToClaimBeforeTheyRead() {
			commitWithDifferentKeysClaimed(closeAtTheEnd(
					new Instance(Instance.pool(this.database, 4), "jdbc", "lock.fencing.claim-on-acquire=false")));
		}

		private void commitWithDifferentKeysClaimed(Instance instance) {
			try (LockLease a = acquire(instance); LockLease b = acquire(instance)) {
				Holder earlier = this.callers.hold((pause) -> inTransaction(instance, List.of(a), pause));
				Holder first = this.callers.hold(deposit(instance, List.of(a, b), 1, () -> {
				}));
				earlier.commit();
				CompletableFuture<Boolean> closed = new CompletableFuture<>();
				Holder second = this.callers.hold(deposit(instance, List.of(a, b), 2, () -> {
					closed.complete(true);
					awaitBlocked("lock_fence");
				}));
				// The second has closed its claim of a, for whose row the first then
				// waits
				second.succeeds().complete(true);
				closed.join();
				first.commit();
				second.commit();
			}
			assertThat(List.of(instance.balance(1), instance.balance(2))).containsOnly(1);
		}

		private static Consumer<Runnable> deposit(Instance instance, List<LockLease> leases, int account,
				Runnable beforeCompletion) {
			return (pause) -> inTransaction(instance, leases, () -> {
				instance.increment(account);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void beforeCompletion() {
						beforeCompletion.run();
					}
				});
				pause.run();
			});
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void allTransactionsOfFourTasksUnderTwoKeysCommit(boolean takeovers) {
			Instance instance = instance(takeovers);
			try (LockLease a = acquire(instance); LockLease b = acquire(instance)) {
				IntStream.rangeClosed(1, 4).mapToObj((account) -> this.callers.start(() -> {
					for (int i = 0; i < 20; i++) {
						inTransaction(instance, List.of(a, b), () -> instance.increment(account));
					}
				})).toList().forEach(Caller::assertSucceeds);
			}
			assertThat(IntStream.rangeClosed(1, 4).map(instance::balance)).containsOnly(20);
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void commitThatAsksTheStoreDoesNotShortenAnExtendedLock(boolean takeovers) {
			Instance instance = instance(takeovers);
			try (LockLease lease = acquire(instance)) {
				lease.extend(Duration.ofHours(10));
				Holder owner = this.callers.hold((pause) -> inTransaction(instance, List.of(lease), () -> {
					pause.run();
					instance.add(1, 1);
				}));
				Holder borrower = this.callers.hold((pause) -> inTransaction(instance, List.of(lease), () -> {
					instance.add(1, 10);
					pause.run();
				}));
				// The owner's connection is busy while it waits for the borrower's row
				owner.succeeds().complete(true);
				awaitBlocked("UPDATE account");
				borrower.commit();
				owner.commit();
				assertThat(instance.get(LockTemplate.class).findHolder(lease.key()).orElseThrow().remaining())
					.isGreaterThan(Duration.ofHours(9));
			}
			assertThat(instance.balance(1)).isEqualTo(11);
		}

		void awaitBlocked(String statement) {
			String count = this.engine.countWaitingSessions().replace("lock_entry", statement);
			Callers.soon().until(() -> this.observer.queryForObject(count, Integer.class) > 0);
		}

		LockLease acquire(Instance instance) {
			return instance.get(LockTemplate.class)
				.acquireDetached(LockRequest.of(newKey()).withMode(LockMode.CORRECTNESS));
		}

		static void inTransaction(Instance instance, List<LockLease> leases, Runnable work) {
			List<CurrentLock.Scope> scopes = leases.stream().map(CurrentLock::attach).toList();
			try {
				instance.inTransaction(work);
			}
			finally {
				scopes.forEach(CurrentLock.Scope::close);
			}
		}

	}

}
