package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

import org.lockspring.LockNotAcquiredException;

/**
 * Runs all {@link Features} in one JVM. Ours and the alternative take short turns, so
 * that a machine whose speed varies affects both alike.
 */
final class FeaturesProgram {

	private static final int WARM_UP_ROUNDS = 4;

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private FeaturesProgram() {
	}

	/**
	 * Tells one line for each sample, and an empty one at the end.
	 * @param args the ports of the servers, and the {@link JobSettings}
	 */
	public static void main(String[] args) {
		Jvm.tellSamples(() -> {
			Map<Site.Server, Integer> ports = new HashMap<>();
			for (Site.Server server : Site.Server.values()) {
				ports.put(server, Integer.valueOf(args[ports.size()]));
			}
			run(ports, JobSettings.of(List.of(args).subList(ports.size(), args.length)));
		});
	}

	private static void run(Map<Site.Server, Integer> ports, JobSettings settings) {
		Sites sites = new Sites(new Site(Site.Role.RIVAL, ports), new Site(Site.Role.DIRECT, ports),
				new Site(Site.Role.DELAYED, ports));
		List<Feature> selected = Stream
			.of(SqlFeatures.all(sites.rival()), DocumentFeatures.all(sites.rival()), RedisFeatures.all(),
					WebFeatures.all())
			.flatMap(List::stream)
			.filter((feature) -> settings.cases().matcher(feature.title()).find())
			.toList();
		Contestant.require(!selected.isEmpty(), "No case matches " + settings.cases());
		List<Row> rows = new ArrayList<>();
		for (Feature feature : selected) {
			succeeds(feature, () -> rows.add(new Row(feature, sites.prepare(feature, feature.ours()),
					sites.prepare(feature, feature.theirs()))));
		}
		// A smoke run has no rounds, and tells the times of single calls
		boolean smoke = settings.rounds() == 0;
		Duration warmUp = settings.warmUp().dividedBy(2L * WARM_UP_ROUNDS * selected.size());
		for (int round = 0; round < (smoke ? 0 : WARM_UP_ROUNDS); round++) {
			rows.removeIf((row) -> !succeeds(row.feature(), () -> row.warmUp(warmUp)));
		}
		for (int round = 0; round < Math.max(1, settings.rounds()); round++) {
			boolean oursFirst = round % 2 == 0;
			rows.removeIf((row) -> !succeeds(row.feature(),
					() -> row.measure(smoke ? Duration.ZERO : settings.time(), oursFirst)));
		}
		Contestant.require(rows.size() == selected.size(), (selected.size() - rows.size()) + " cases have failed");
	}

	/** A case that fails does not cost the results of the others. */
	private static boolean succeeds(Feature feature, Runnable step) {
		try {
			step.run();
			return true;
		}
		catch (RuntimeException ex) {
			new IllegalStateException(feature.title(), ex).printStackTrace();
			return false;
		}
	}

	private static boolean isGranted(Operation operation, Runnable body) {
		AtomicBoolean granted = new AtomicBoolean();
		try {
			operation.attempt(() -> {
				granted.set(true);
				body.run();
			});
		}
		catch (LockNotAcquiredException ex) {
			Contestant.require(!granted.get(), "Refused after it was granted: " + ex);
		}
		return granted.get();
	}

	/** Another site's last release may still be on its way. */
	private static void awaitGrant(Operation operation, Runnable body) {
		long start = System.nanoTime();
		while (!isGranted(operation, body)) {
			Contestant.require(System.nanoTime() - start < PATIENCE.toNanos(), "Never granted");
			LockSupport.parkNanos(1_000_000);
		}
	}

	private record Sites(Site rival, Site direct, Site delayed) {

		Side prepare(Feature feature, Function<Site, Operation> operations) {
			Operation other = operations.apply(this.rival);
			Side side = new Side(feature, operations.apply(this.direct), operations.apply(this.delayed));
			if (feature.outcome() == Feature.Outcome.EXCLUSIVE) {
				awaitGrant(other, Thread::onSpinWait);
				awaitGrant(side.direct(), () -> requireRefusal(other));
			}
			return side;
		}

		/** The rival has its own thread, which has neither the lock nor a transaction. */
		private static void requireRefusal(Operation other) {
			Contestant.require(!CompletableFuture
				.supplyAsync(() -> isGranted(other, Thread::onSpinWait), (task) -> new Thread(task).start())
				.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
				.join(), "The rival was admitted too");
		}

	}

	/** Ours or the alternative, without and with the delay. */
	private record Side(Feature feature, Operation direct, Operation delayed) {

		/** Return the calls per second. Each must have the expected outcome. */
		double rate(Operation operation, Duration time) {
			boolean granted = this.feature.outcome() != Feature.Outcome.REFUSED;
			// The first call is not timed, because a pool validates idle connections
			if (granted) {
				awaitGrant(operation, Thread::onSpinWait);
			}
			else {
				Contestant.require(!isGranted(operation, Thread::onSpinWait), "Granted");
			}
			LongSupplier commits = this.feature.commits();
			long before = (commits != null) ? commits.getAsLong() : 0;
			long calls = 0;
			long start = System.nanoTime();
			long elapsed;
			do {
				Contestant.require(isGranted(operation, () -> {
				}) == granted, granted ? "Refused" : "Granted");
				calls++;
				elapsed = System.nanoTime() - start;
			}
			while (elapsed < time.toNanos());
			Contestant.require(commits == null || commits.getAsLong() - before == (granted ? calls : 0),
					"The commits do not match the calls");
			return calls * 1e9 / elapsed;
		}

	}

	private record Row(Feature feature, Side ours, Side theirs) {

		void warmUp(Duration time) {
			rates(Side::direct, time, true);
		}

		void measure(Duration time, boolean oursFirst) {
			double[] direct = rates(Side::direct, time, oursFirst);
			double[] delayed = rates(Side::delayed, time, oursFirst);
			Jvm.tell(this.feature.title(), "ours", "1/s", direct[0]);
			Jvm.tell(this.feature.title(), "no delay", "ratio", direct[0] / direct[1]);
			Jvm.tell(this.feature.title(), "1 ms delay", "ratio", delayed[0] / delayed[1]);
		}

		/** Return our rate and the alternative's. */
		private double[] rates(Function<Side, Operation> network, Duration time, boolean oursFirst) {
			double[] rates = new double[2];
			for (int i : oursFirst ? List.of(0, 1) : List.of(1, 0)) {
				Side side = (i == 0) ? this.ours : this.theirs;
				rates[i] = side.rate(network.apply(side), time);
			}
			return rates;
		}

	}

}
