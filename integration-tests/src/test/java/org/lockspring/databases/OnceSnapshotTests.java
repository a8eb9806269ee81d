package org.lockspring.databases;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** The library's own queries leave the snapshot of a run-once job to its work. */
@Tag("slow")
class OnceSnapshotTests {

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

		private final Map<String, Instance> instances = new HashMap<>();

		Contract(Engine engine) {
			super(engine);
		}

		private Instance instance(String backend) {
			return this.instances.computeIfAbsent(backend, this::start);
		}

		@ParameterizedTest
		@CsvSource({ "jdbc, @daily", "jdbc, forever", "transaction, @daily", "transaction, forever" })
		void jobThatHasReadNothingGetsLocksThatOthersHaveHeldSince(String backend, String once) {
			Instance instance = instance(backend);
			Methods methods = instance.methods();
			String from = newKey();
			String to = newKey();
			Runnable transfer = () -> methods.waitingForBoth(from, to, () -> instance.increment(1));
			transfer.run();
			BiConsumer<String, Runnable> job = once.equals("forever") ? methods::once : methods::daily;

			job.accept(newKey(), () -> {
				this.callers.complete(transfer);
				transfer.run();
			});

			assertThat(instance.balance(1)).isEqualTo(3);
		}

		@ParameterizedTest
		@CsvSource({ "@daily, 0", "@daily, 1", "forever, 0", "forever, 1" })
		void jobThatHasReadNothingWaitsForEitherRowOfATransfer(String once, int busy) {
			Instance instance = instance("transaction");
			Methods methods = instance.methods();
			List<String> keys = List.of(newKey(), newKey());
			BiConsumer<String, Runnable> job = once.equals("forever") ? methods::once : methods::daily;
			Holder holder = this.callers.hold((pause) -> methods.waiting(keys.get(busy), () -> {
				instance.increment(1);
				pause.run();
			}));

			Caller caller = this.callers.start(() -> job.accept(newKey(),
					() -> methods.waitingForBoth(keys.get(0), keys.get(1), () -> instance.increment(1))));
			awaitWaiting(List.of(caller));
			holder.commit();

			caller.assertSucceeds();
			assertThat(instance.balance(1)).isEqualTo(2);
		}

		@ParameterizedTest
		@CsvSource({ "jdbc, @daily", "jdbc, forever", "transaction, @daily", "transaction, forever" })
		void noneOfManyConcurrentJobsIsRefused(String backend, String once) {
			Instance instance = instance(backend);
			Methods methods = instance.methods();
			List<String> keys = List.of(newKey(), newKey(), newKey(), newKey());
			BiConsumer<String, Runnable> job = once.equals("forever") ? methods::once : methods::daily;
			int jobs = Repetitions.count(8, 20);

			IntStream.range(0, 6)
				.mapToObj((seed) -> this.callers.start(() -> new Random(seed).ints(jobs, 0, 4).forEach((from) -> {
					int to = (from + 1 + seed % 3) % 4;
					job.accept(newKey(), () -> methods.waitingForBoth(keys.get(from), keys.get(to), () -> {
						instance.increment(from + 1);
						instance.increment(to + 1);
					}));
				})))
				.toList()
				.forEach(Caller::assertSucceeds);

			assertThat(IntStream.rangeClosed(1, 4).map(instance::balance).sum()).isEqualTo(2 * 6 * jobs);
		}

		@ParameterizedTest
		@CsvSource({ "jdbc, 0", "jdbc, 3", "jdbc, 30", "transaction, 3" })
		void runningJobDoesNotBlockItsNeighbors(String backend, int earlierRuns) {
			Methods methods = instance(backend).methods();
			// A page split spreads a row lock to the gap beside it, which is a documented
			// limit. The rows of other tests would fill the first page
			this.observer.execute("TRUNCATE TABLE lock_run");
			List<String> keys = List.of(newKey(), newKey(), newKey());
			for (int day = 1; day <= earlierRuns; day++) {
				Instant begin = Instant.now().truncatedTo(ChronoUnit.DAYS).minus(Duration.ofDays(day + 2));
				this.observer.update("INSERT INTO lock_run VALUES (?, ?, ?, 'COMMITTED', 'old', ?, 0)",
						Instance.NAMESPACE + ":{daily:" + keys.get(1) + "}", begin.toString(),
						begin.plus(Duration.ofDays(1)).toString(), begin.toString());
			}
			Holder running = this.callers.hold((pause) -> methods.daily(keys.get(1), pause));

			this.callers.complete(() -> methods.daily(keys.get(0), Methods.NOTHING));
			this.callers.complete(() -> methods.daily(keys.get(2), Methods.NOTHING));

			running.commit();
			assertThat(this.observer.queryForList("SELECT period FROM lock_run", String.class))
				.allMatch((period) -> period.length() > "gate".length());
		}

	}

}
