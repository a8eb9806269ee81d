package org.lockspring.databases;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.IntConsumer;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.once.CurrentRun;
import org.lockspring.once.LockRuns;
import org.lockspring.once.RunPeriod;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Jobs with {@code once} that commit their steps themselves, on two instances. */
@Tag("slow")
class SteppedJobTests {

	static final String JOBS = "spring.main.sources=" + Jobs.class.getName();

	private static final int STEPS = 1000;

	private static final String HALFWAY = "HALFWAY";

	/** Run the long job until the middle of a step. Takes the database's address. */
	public static void main(String[] arguments) {
		Instance instance = start(new DriverManagerDataSource(arguments[0], arguments[1], ""));
		bill(instance, (step) -> {
			if (step == STEPS / 2) {
				System.out.println(HALFWAY);
				while (true) {
					LockSupport.park();
				}
			}
		});
	}

	private static Instance start(DriverManagerDataSource database) {
		return new Instance(Instance.pool(database, 4), "jdbc", JOBS);
	}

	private static void bill(Instance instance, IntConsumer beforeCommit) {
		instance.get(Jobs.class)
			.yearly("billing",
					() -> instance.jdbc()
						.queryForList("SELECT id FROM customer WHERE bills = 0 ORDER BY id", Integer.class)
						.forEach((id) -> instance.inTransaction(() -> {
							instance.jdbc().update("UPDATE customer SET bills = bills + 1 WHERE id = ?", id);
							beforeCommit.accept(id);
						})));
	}

	@Nested
	@UsesServer("postgresql")
	class PostgreSql extends Cases {

		PostgreSql() {
			super(Engine.POSTGRESQL);
		}

		@Test
		void anotherInstanceFinishesAJobThatWasKilled() {
			this.observer.execute("CREATE TABLE customer AS SELECT id, 0 AS bills FROM generate_series(1, 1000) id");
			try (TestJvm victim = TestJvm.start(SteppedJobTests.class, this.database.getUrl(),
					this.database.getUsername())) {
				victim.awaitOutput(HALFWAY);
				victim.kill();
			}
			this.second.expire("yearly:billing");
			AtomicInteger steps = new AtomicInteger();
			bill(this.second, (step) -> steps.incrementAndGet());
			assertThat(steps).hasValue(STEPS / 2 + 1);
			assertThat(this.observer.queryForList("SELECT bills FROM customer", Integer.class)).hasSize(STEPS)
				.containsOnly(1);
			assertDone(() -> bill(this.first, (step) -> steps.incrementAndGet()));
		}

		@Test
		void transactionBackendIsRefused() {
			assertThatException().isThrownBy(() -> new Instance(Instance.pool(this.database, 2), "transaction", JOBS))
				.withStackTraceContaining("it runs outside of transactions");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Cases {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	abstract static class Cases extends DatabaseFixture {

		Instance first;

		Instance second;

		Cases(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startInstances() {
			this.first = closeAtTheEnd(SteppedJobTests.start(this.database));
			this.second = closeAtTheEnd(SteppedJobTests.start(this.database));
		}

		static void assertDone(Runnable call) {
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(call::run);
		}

		private Outcome outcome(String key) {
			return this.second.get(LockRuns.class).findLast(key).map(LockRun::outcome).orElse(null);
		}

		@Test
		void failedRunKeepsItsStepsAndIsRepeatedUntilItSucceeds() {
			for (String kind : List.of("yearly", "never")) {
				String key = newKey();
				BiConsumer<Instance, Runnable> job = kind.equals("yearly")
						? (instance, work) -> instance.get(Jobs.class).yearly(key, work)
						: (instance, work) -> instance.get(Jobs.class).never(key, work);
				int before = this.second.balance(1);
				assertThatIllegalStateException().isThrownBy(() -> job.accept(this.first, () -> {
					this.first.inTransaction(() -> this.first.add(1, 1));
					throw new IllegalStateException();
				}));
				assertThat(outcome(kind + ":" + key)).isEqualTo(Outcome.FAILED);
				job.accept(this.second, () -> this.second.inTransaction(() -> this.second.add(1, 10)));
				assertDone(() -> job.accept(this.first, () -> this.first.add(1, 100)));
				assertThat(outcome(kind + ":" + key)).isEqualTo(Outcome.COMMITTED);
				assertThat(this.second.balance(1)).isEqualTo(before + 11);
			}
			assertThat(this.first.reports()).isEmpty();
			assertThat(this.second.reports()).isEmpty();
		}

		@Test
		void runKeepsNoConnectionBetweenItsSteps() {
			String key = newKey();
			this.first.get(Jobs.class).yearly(key, () -> {
				this.first.balance(1);
				assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
				assertThatExceptionOfType(LockNotAcquiredException.class)
					.isThrownBy(() -> this.second.get(Jobs.class).now(key, Methods.NOTHING));
			});
		}

		@Test
		void staleHolderCannotRecordItsRun() {
			String key = newKey();
			Holder stalled = this.callers.hold((pause) -> this.first.get(Jobs.class).yearly(key, pause));
			this.second.expire("yearly:" + key);
			assertThatIllegalStateException().isThrownBy(() -> this.second.get(Jobs.class).yearly(key, () -> {
				throw new IllegalStateException();
			}));
			stalled.resumeAndFailWith(LockOutcomeUnknownException.class);
			assertThat(outcome("yearly:" + key)).isEqualTo(Outcome.FAILED);
		}

		@Test
		void runReplacesTheRecordOfItsMissedPeriod() {
			String key = newKey();
			this.first.get(Jobs.class).yearly(key, () -> {
				RunPeriod period = CurrentRun.period();
				assertThat(this.second.get(RunStore.class)
					.add(new LockRun(new StoredNames(Instance.NAMESPACE).of("yearly:" + key),
							period.begin().toInstant().toString(), period.end().toInstant(), Outcome.MISSED, "other",
							period.begin().toInstant(), Duration.ZERO)))
					.isNull();
			});
			assertThat(this.second.get(LockRuns.class).list(100)).filteredOn((run) -> run.key().endsWith(key))
				.extracting(LockRun::outcome)
				.containsExactly(Outcome.COMMITTED);
		}

		@Test
		void callersTransactionIsRefusedBeforeTheFirstStep() {
			String key = newKey();
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> this.first
					.inTransaction(() -> this.first.get(Jobs.class).yearly(key, () -> this.first.add(2, 1))))
				.withMessageContaining("Call the method outside of transactions");
			this.first.get(Jobs.class).yearly(key, () -> this.first.add(2, 10));
			assertThat(this.first.balance(2)).isEqualTo(10);
		}

	}

	static class Jobs {

		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		@DistributedLock(key = "yearly:#{#key}", mode = LockMode.CORRECTNESS, once = "@yearly", waitTime = "1m")
		void yearly(String key, Runnable work) {
			work.run();
		}

		@Transactional(propagation = Propagation.NEVER)
		@DistributedLock(key = "never:#{#key}", mode = LockMode.CORRECTNESS, once = "forever", waitTime = "1m")
		void never(String key, Runnable work) {
			work.run();
		}

		@DistributedLock(key = "yearly:#{#key}", mode = LockMode.CORRECTNESS)
		void now(String key, Runnable work) {
			work.run();
		}

	}

}
