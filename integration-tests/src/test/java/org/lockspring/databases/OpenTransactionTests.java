package org.lockspring.databases;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;
import org.springframework.dao.ConcurrencyFailureException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * {@code transaction} locks inside open transactions at InnoDB's default isolation level,
 * which locks the gaps between rows, and takes its snapshot with the first query.
 */
@Tag("slow")
class OpenTransactionTests {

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

	/** What a transaction has done before it asks for the lock. */
	enum Before {

		NOTHING, WRITE, OTHER_LOCK, READ

	}

	abstract static class Contract extends DatabaseFixture {

		private Instance instance;

		private Methods methods;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplication() {
			this.instance = start("transaction");
			this.methods = this.instance.methods();
			this.observer.execute("CREATE TABLE note (id INT)");
		}

		@ParameterizedTest
		@EnumSource
		void neighboringNewKeysAreHeldAtTheSameTime(Before before) {
			String key = newKey();
			holdAll(before, key + "c", key + "a", key + "e", key + "b").forEach(Holder::commit);
		}

		@ParameterizedTest
		@EnumSource
		void concurrentCallersOfNewKeysAllSucceed(Before before) {
			List<Caller> threads = Stream.generate(() -> this.callers.start(() -> {
				for (int i = 0; i < 15; i++) {
					inTransaction(before, () -> this.methods.now(newKey(), Methods.NOTHING));
				}
			})).limit(4).toList();
			threads.forEach(Caller::assertSucceeds);
		}

		@ParameterizedTest
		@EnumSource(names = { "NOTHING", "READ" })
		void callerThatFoundAKeyBusyDoesNotBlockItsNeighbors(Before before) {
			String key = newKey();
			this.callers.hold((pause) -> this.methods.now(key + "b", pause));
			Holder skipped = this.callers.hold((pause) -> inTransaction(before, () -> {
				this.methods.skipIfBusy(key + "b", () -> this.instance.add(1, 1));
				pause.run();
			}));
			holdAll(before, key + "a", key + "c").forEach(Holder::commit);
			skipped.commit();
			assertThat(this.instance.balance(1)).isZero();
		}

		@ParameterizedTest
		@EnumSource(names = { "NOTHING", "READ" })
		void callerThatWaitsForAKeyDoesNotBlockItsNeighbors(Before before) {
			String key = newKey();
			this.callers.hold((pause) -> this.methods.now(key + "b", pause));
			awaitWaiting(List.of(this.callers
				.start(() -> inTransaction(before, () -> this.methods.waiting(key + "b", Methods.NOTHING)))));
			holdAll(before, key + "a", key + "c").forEach(Holder::commit);
		}

		/** Locks on a row that a rollback removes become locks on the gap. */
		@ParameterizedTest
		@EnumSource(names = { "NOTHING", "READ" })
		void nextHolderDoesNotBlockItsNeighborsAfterTheFirstOneRolledBack(Before before) {
			String key = newKey();
			Holder first = holdAll(before, key + "b").get(0);
			Holder next = this.callers
				.prepare((pause) -> inTransaction(before, () -> this.methods.waiting(key + "b", pause)));
			awaitWaiting(List.of(next.caller()));
			first.rollBack();
			next.awaitPause();
			holdAll(before, key + "a", key + "c").forEach(Holder::commit);
			next.commit();
		}

		@Test
		void allWaitersSucceedAfterTheFirstHolderRolledBack() {
			String key = newKey();
			Holder first = holdAll(Before.NOTHING, key).get(0);
			List<Caller> waiters = startWaiters(Before.NOTHING, key);
			first.rollBack();
			waiters.forEach(Caller::assertSucceeds);
			assertThat(this.instance.balance(1)).isEqualTo(waiters.size());
		}

		@ParameterizedTest
		@CsvSource({ "NOTHING, true", "NOTHING, false", "WRITE, true", "WRITE, false", "OTHER_LOCK, true",
				"OTHER_LOCK, false" })
		void transactionsThatHaveNotReadWaitAndSucceed(Before before, boolean usedBefore) {
			String key = key(usedBefore);
			Holder holder = this.callers.hold((pause) -> this.methods.now(key, () -> {
				this.instance.increment(1);
				pause.run();
			}));
			List<Caller> waiters = startWaiters(before, key);
			holder.commit();
			waiters.forEach(Caller::assertSucceeds);
			assertThat(this.instance.balance(1)).isEqualTo(waiters.size() + 1);
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void transactionThatReadBeforeAnotherHolderCommittedIsRefused(boolean usedBefore) {
			String key = key(usedBefore);
			assertThatExceptionOfType(ConcurrencyFailureException.class)
				.isThrownBy(() -> inTransaction(Before.READ, () -> {
					this.callers.complete(() -> this.methods.now(key, () -> this.instance.increment(1)));
					this.methods.now(key, () -> this.instance.increment(1));
				}));
			assertThat(this.instance.balance(1)).isOne();
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void transactionThatReadAndThenWaitedForAHolderIsRefused(boolean usedBefore) {
			String key = key(usedBefore);
			Holder holder = this.callers.hold((pause) -> this.methods.now(key, () -> {
				this.instance.increment(1);
				pause.run();
			}));
			List<Caller> waiters = startWaiters(Before.READ, key);
			holder.commit();
			waiters.forEach((waiter) -> waiter.assertFailsWith(ConcurrencyFailureException.class));
			assertThat(this.instance.balance(1)).isOne();
		}

		private String key(boolean usedBefore) {
			String key = newKey();
			if (usedBefore) {
				this.methods.now(key, Methods.NOTHING);
			}
			return key;
		}

		/** Lock each key in its own open transaction, without waiting. */
		private List<Holder> holdAll(Before before, String... keys) {
			return Stream.of(keys)
				.map((key) -> this.callers.hold((pause) -> inTransaction(before, () -> this.methods.now(key, pause))))
				.toList();
		}

		private List<Caller> startWaiters(Before before, String key) {
			List<Caller> waiters = new ArrayList<>();
			for (int i = 0; i < 3; i++) {
				waiters.add(this.callers.start(() -> inTransaction(before,
						() -> this.methods.waiting(key, () -> this.instance.increment(1)))));
				awaitWaiting(waiters);
			}
			return waiters;
		}

		private void inTransaction(Before before, Runnable work) {
			this.instance.inTransaction(() -> {
				switch (before) {
					case NOTHING -> Methods.NOTHING.run();
					case WRITE -> this.instance.jdbc().update("INSERT INTO note VALUES (1)");
					case OTHER_LOCK -> this.methods.now(newKey(), Methods.NOTHING);
					case READ -> this.instance.balance(1);
				}
				work.run();
			});
		}

	}

}
