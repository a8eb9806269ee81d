package org.lockspring.databases;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/** Threads run transactions under the leases of one call, with takeovers and without. */
@Tag("slow")
class SharedLeaseTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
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
			Instance instance = instance(takeovers);
			try (LockLease a = acquire(instance); LockLease b = acquire(instance)) {
				Phaser committing = new Phaser(2);
				Holder earlier = this.callers.hold((pause) -> inTransaction(instance, List.of(a), pause));
				Holder first = this.callers.hold(deposit(instance, List.of(a, b), 1, committing));
				earlier.commit();
				Holder second = this.callers.hold(deposit(instance, List.of(a, b), 2, committing));
				first.succeeds().complete(true);
				second.commit();
				first.commit();
			}
			assertThat(List.of(instance.balance(1), instance.balance(2))).containsOnly(1);
		}

		private static Consumer<Runnable> deposit(Instance instance, List<LockLease> leases, int account,
				Phaser committing) {
			return (pause) -> inTransaction(instance, leases, () -> {
				instance.increment(account);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void beforeCompletion() {
						committing.arriveAndAwaitAdvance();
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
				Callers.soon().until(() -> this.observer.queryForObject(waitingUpdates(), Integer.class) > 0);
				borrower.commit();
				owner.commit();
				assertThat(instance.get(LockTemplate.class).findHolder(lease.key()).orElseThrow().remaining())
					.isGreaterThan(Duration.ofHours(9));
			}
			assertThat(instance.balance(1)).isEqualTo(11);
		}

		private String waitingUpdates() {
			return this.engine.countWaitingSessions().replace("lock_entry", "UPDATE account");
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
