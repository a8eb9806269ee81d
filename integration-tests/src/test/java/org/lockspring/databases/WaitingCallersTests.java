package org.lockspring.databases;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariPoolMXBean;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.actuate.internal.LocksEndpoint;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** Callers that wait for a {@code transaction} lock leave the pool to other work. */
@Tag("slow")
class WaitingCallersTests {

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

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final int WAITERS = 30;

		private Instance instance;

		private Methods methods;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplication() {
			this.instance = start("transaction");
			this.methods = this.instance.methods();
		}

		@Test
		void waitersForOneKeyShareOneConnection() {
			String hot = newKey();
			assertWaitersShareOneConnection(hot, (work) -> this.methods.waiting(hot, work));
		}

		/** Locks are acquired in the order of their keys. */
		@ParameterizedTest
		@ValueSource(strings = { "before:", "later:" })
		void waitersThatAlsoLockTheirOwnKeysShareOneConnection(String prefix) {
			String hot = newKey();
			assertWaitersShareOneConnection(hot, (work) -> this.methods.waitingForBoth(prefix + newKey(), hot, work));
		}

		private void assertWaitersShareOneConnection(String hot, Consumer<Runnable> call) {
			Holder holder = hold(hot);
			List<Caller> waiters = Stream
				.generate(() -> this.callers.start(() -> call.accept(() -> this.instance.increment(1))))
				.limit(WAITERS)
				.toList();
			awaitWaiting(waiters);
			HikariPoolMXBean pool = this.instance.dataSource().getHikariPoolMXBean();
			Callers.soon()
				.untilAsserted(() -> assertThat(pool.getActiveConnections() + pool.getThreadsAwaitingConnection())
					.as("connections in use or requested")
					.isLessThanOrEqualTo(2));
			this.callers.complete(() -> this.instance.increment(2));
			this.callers.complete(() -> this.methods.now(newKey(), () -> this.instance.increment(2)));
			holder.commit();
			waiters.forEach(Caller::assertSucceeds);
			assertThat(this.instance.balance(1)).isEqualTo(WAITERS);
		}

		@ParameterizedTest
		@ValueSource(ints = { 0, 1 })
		void interruptEndsTheWaitAtAnyPositionInTheQueue(int position) {
			String key = newKey();
			Holder holder = hold(key);
			List<Caller> waiters = queue(key, 3);
			Caller interrupted = waiters.remove(position);
			interrupted.interrupt();
			interrupted.assertFailsWith(LockNotAcquiredException.class);
			assertThat(interrupted.endedInterrupted()).isTrue();
			holder.commit();
			waiters.forEach(Caller::assertSucceeds);
			assertThat(this.instance.balance(1)).isEqualTo(2);
		}

		@Test
		void templateAndEndpointShowTheWaiters() {
			String key = newKey();
			Holder holder = hold(key);
			List<Caller> waiters = queue(key, 3);
			Callers.soon().untilAsserted(() -> assertThat(this.instance.waiters()).hasSize(3));
			assertThat(this.instance.waiters()).allSatisfy((waiter) -> {
				assertThat(waiter.key()).isEqualTo(key);
				assertThat(waiter.mode()).isEqualTo(LockMode.CORRECTNESS);
				assertThat(waiter.caller()).contains("waiting");
				assertThat(waiter.remaining()).isPositive();
			});
			List<?> shown = (List<?>) this.instance.get(LocksEndpoint.class)
				.locks(SecurityContext.NONE, null, null)
				.get("thisInstance");
			assertThat(shown.stream().map(LocalLock.class::cast))
				.filteredOn((lock) -> lock.key().equals(key) && lock.owner() == null)
				.hasSize(3);
			holder.commit();
			waiters.forEach(Caller::assertSucceeds);
			assertThat(this.instance.get(LockTemplate.class).locks()).isEmpty();
		}

		@Test
		void holderReentersAheadOfTheQueue() {
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> this.methods.now(key, () -> {
				pause.run();
				this.methods.now(key, () -> this.instance.increment(1));
			}));
			assertAllIncrement(holder, queue(key, 2));
		}

		/** The transaction still has the row for which the queue waits. */
		@Test
		void openTransactionLocksItsKeyAgainAheadOfTheQueue() {
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> this.instance.inTransaction(() -> {
				this.methods.now(key, Methods.NOTHING);
				pause.run();
				this.methods.now(key, () -> this.instance.increment(1));
			}));
			assertAllIncrement(holder, queue(key, 2));
		}

		/** The waiter heads the queues of both keys, but has neither row. */
		@Test
		void openTransactionLocksASecondKeyAheadOfACallerThatWaitsForBoth() {
			String first = newKey();
			String second = newKey();
			Holder holder = this.callers.hold((pause) -> this.instance.inTransaction(() -> {
				this.methods.now(first, Methods.NOTHING);
				pause.run();
				this.methods.now(second, () -> this.instance.increment(1));
			}));
			List<Caller> waiter = List.of(this.callers
				.start(() -> this.methods.waitingForBoth(first, second, () -> this.instance.increment(1))));
			awaitWaiting(waiter);
			assertAllIncrement(holder, waiter);
		}

		@Test
		void afterCommitCallbackFindsTheKeyFree() {
			String key = newKey();
			this.callers.complete(() -> this.methods.now(key,
					() -> afterCommit(() -> this.methods.now(key, () -> this.instance.increment(1)))));
			assertThat(this.instance.balance(1)).isOne();
		}

		@Test
		void afterCommitCallbackWaitsForTheKeyAmongOtherWaiters() {
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> this.methods.now(key, () -> {
				afterCommit(() -> this.methods.waiting(key, () -> this.instance.increment(1)));
				pause.run();
			}));
			assertAllIncrement(holder, queue(key, 2));
		}

		/** The callback needs a new transaction: its own has committed. */
		private void afterCommit(Runnable callback) {
			TransactionTemplate suspending = new TransactionTemplate(
					this.instance.get(PlatformTransactionManager.class));
			suspending.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCommit() {
					suspending.executeWithoutResult((status) -> callback.run());
				}

			});
		}

		private Holder hold(String key) {
			return this.callers.hold((pause) -> this.methods.now(key, pause));
		}

		/** Start callers that increment a balance, each when those before it wait. */
		private List<Caller> queue(String key, int length) {
			List<Caller> waiters = new ArrayList<>();
			for (int i = 0; i < length; i++) {
				waiters.add(this.callers.start(() -> this.methods.waiting(key, () -> this.instance.increment(1))));
				awaitWaiting(waiters);
			}
			return waiters;
		}

		private void assertAllIncrement(Holder holder, List<Caller> waiters) {
			holder.commit();
			waiters.forEach(Caller::assertSucceeds);
			assertThat(this.instance.balance(1)).isEqualTo(waiters.size() + 1);
		}

	}

}
