package org.lockspring.benchmarks;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.lockspring.benchmarks.DatabaseContestants.Instance;

/**
 * Runs the contestants of one database in one JVM. They take short turns, so that a disk
 * whose speed varies affects the samples of one round alike.
 */
final class DatabaseLocksProgram {

	private static final Duration WARM_UP_TURN = Duration.ofMillis(200);

	private final Loops threads = new Loops();

	private final List<Runner> runners = new ArrayList<>();

	private DatabaseLocksProgram() {
	}

	/**
	 * Tells one line for each sample, and an empty one at the end.
	 * @param args the database, its URL, the port of Redis, and the {@link JobSettings}
	 */
	public static void main(String[] args) {
		Jvm.tellSamples(() -> {
			new DatabaseLocksProgram().run(DatabaseLocks.valueOf(args[0]), args[1], Integer.parseInt(args[2]),
					JobSettings.of(List.of(args).subList(3, args.length)));
		});
	}

	private void run(DatabaseLocks database, String url, int redisPort, JobSettings settings) throws Exception {
		int port = URI.create(url.replace("jdbc:", "")).getPort();
		try (DelayProxy proxy = new DelayProxy(port, Duration.ofMillis(1))) {
			String delayed = url.replace(":" + port + "/", ":" + proxy.port() + "/");
			Stream.of(DatabaseContestants.values())
				.filter((contestant) -> contestant.supports(database))
				.forEach((contestant) -> this.runners.add(new Runner(contestant.title(),
						contestant.start(database, url, redisPort), contestant.start(database, delayed, redisPort))));
			for (Runner runner : this.runners) {
				runner.requireExclusion();
				runner.countRoundTrips(proxy, "round trips", () -> "counted");
				runner.countRoundTrips(proxy, "round trips, new key", DatabaseLocksProgram::newKey);
			}
			if (settings.rounds() > 0) {
				// The whole job shares its warm-up among far more code
				warmUp(settings.warmUp().dividedBy(3));
				runRounds(settings);
			}
		}
	}

	/** Single threads leave the compilers a processor. */
	private void warmUp(Duration time) throws Exception {
		long end = System.nanoTime() + time.toNanos();
		List<DatabaseScenario> turns = List.of(DatabaseScenario.DIRECT_SEPARATE, DatabaseScenario.DIRECT_SINGLE,
				DatabaseScenario.DIRECT_SEPARATE, DatabaseScenario.DIRECT_NEW);
		for (int i = 0; System.nanoTime() - end < 0; i++) {
			for (Runner runner : this.runners) {
				measure(runner, turns.get(i % turns.size()), WARM_UP_TURN);
			}
		}
	}

	private void runRounds(JobSettings settings) throws Exception {
		for (int round = 0; round < settings.rounds(); round++) {
			for (DatabaseScenario scenario : DatabaseScenario.values()) {
				for (Runner runner : this.runners) {
					Jvm.tell(runner.title(), scenario.title(), "1/s", measure(runner, scenario, settings.time()));
				}
			}
			// Nobody always follows the same rival
			Collections.reverse(this.runners);
		}
	}

	private double measure(Runner runner, DatabaseScenario scenario, Duration time) throws Exception {
		Instance instance = scenario.isDelayed() ? runner.delayed() : runner.direct();
		LongAdder locks = new LongAdder();
		List<Runnable> loops = IntStream.range(0, scenario.threads())
			.<Runnable>mapToObj(
					(i) -> () -> lock(instance, scenario.hasNewKeys() ? newKey() : "order:" + i, locks::increment))
			.toList();
		return this.threads.measure(loops, time, locks::sum);
	}

	private static void lock(Instance instance, String key, Runnable body) {
		Contestant.require(instance.tryLocked(key, body), "Busy without a holder: " + key);
	}

	private static String newKey() {
		return "order:" + UUID.randomUUID();
	}

	/** Two instances of a contestant, of which one is behind the proxy. */
	private record Runner(String title, Instance direct, Instance delayed) {

		/** A library that does not lock would look fast. */
		void requireExclusion() {
			lock(this.direct, "check", () -> Contestant.require(!this.delayed.tryLocked("check", Thread::onSpinWait),
					this.title + " has admitted a second holder"));
		}

		/** The minimum counts, because pools fill in the background. */
		void countRoundTrips(DelayProxy proxy, String metric, Supplier<String> key) {
			long fewest = Long.MAX_VALUE;
			for (int i = 0; i < 50; i++) {
				long before = proxy.roundTrips();
				lock(this.delayed, key.get(), Thread::onSpinWait);
				fewest = Math.min(fewest, proxy.roundTrips() - before);
			}
			Jvm.tell(this.title, metric, "per lock", (double) fewest);
		}

	}

}
