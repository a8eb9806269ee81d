package org.lockspring.benchmarks;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Function;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

import org.lockspring.LockMode;

/**
 * What a run has to reach, as ratios of medians wherever a machine's speed would count.
 */
final class Targets {

	private static final String TIMES_BEST = " x the best competitor";

	private final List<Target> targets = new ArrayList<>();

	private Targets() {
	}

	static List<Target> all() {
		Targets targets = new Targets();
		targets.uncontended();
		targets.hotKey();
		targets.readers();
		targets.waiting();
		targets.otherStores();
		targets.databases();
		targets.wholeJob();
		targets.jpaJob();
		List.of(OldKeys.values()).forEach((server) -> targets.oldKeys(server.id()));
		targets.costs();
		targets.startUp(LockMode.EFFICIENCY.name());
		targets.startUp(LockMode.CORRECTNESS.name());
		return targets.targets;
	}

	private void uncontended() {
		String pairs = Uncontended.PAIRS;
		for (String many : List.of("uncontended-16", "uncontended-1000")) {
			atLeast(many, "EFFICIENCY", 1.3, TIMES_BEST,
					ratio(many, pairs, Contestants.EFFICIENCY, Contestants.COMPETITORS));
		}
		atLeast("uncontended-16", "CORRECTNESS", 2, " x Redisson RFencedLock",
				ratio("uncontended-16", pairs, Contestants.CORRECTNESS, List.of(Contestants.REDISSON_FENCED)));
	}

	private void hotKey() {
		atLeast("hot-1x16", "EFFICIENCY", 8, TIMES_BEST,
				ratio("hot-1x16", HotKey.PAIRS, Contestants.EFFICIENCY, Contestants.COMPETITORS));
		atLeast("hot-1x16", "CORRECTNESS", 4, TIMES_BEST,
				ratio("hot-1x16", HotKey.PAIRS, Contestants.CORRECTNESS, Contestants.COMPETITORS));
		for (Contestants ours : List.of(Contestants.EFFICIENCY, Contestants.CORRECTNESS)) {
			atMost("hot-1x16", ours.name() + ", p99 of the wait", 0.2, TIMES_BEST,
					(results) -> divide(results.median("hot-1x16", ours.title(), HotKey.P99),
							all(results, "hot-1x16", HotKey.P99, Contestants.COMPETITORS).min()));
			atLeast("hot-4x4", ours.name(), 2, TIMES_BEST,
					ratio("hot-4x4", HotKey.PAIRS, ours, Contestants.COMPETITORS));
			atLeast("hot-4x4", ours.name() + ", smallest share", 15, " % for each JVM",
					(results) -> results.median("hot-4x4", ours.title(), HotKey.SHARE));
		}
	}

	private void readers() {
		for (String workload : List.of("readers-1x16", "readers-4x4")) {
			atLeast(workload, "shared", 2, " x Redisson RReadWriteLock",
					ratio(workload, HotKey.PAIRS, Contestants.SHARED, List.of(Contestants.REDISSON_READ)));
		}
	}

	private void waiting() {
		for (Contestants ours : List.of(Contestants.EFFICIENCY, Contestants.CORRECTNESS)) {
			atMost("wake-up", ours.name() + ", p50", 3, " round trips",
					(results) -> results.median("wake-up", ours.title(), WakeUp.ROUND_TRIPS));
			atMost("wake-up", ours.name(), 0.1, " x RedisLockRegistry, pub-sub",
					ratio("wake-up", WakeUp.LATENCY, ours, List.of(Contestants.REGISTRY_PUB_SUB)));
			atMost("crash", ours.name() + ", latest", 50, " ms after the ttl",
					(results) -> results.max("crash", ours.title(), CrashedHolder.LATE));
		}
	}

	private void otherStores() {
		for (Stores store : List.of(Stores.ETCD, Stores.ZOOKEEPER)) {
			atMost(store.store(), "CORRECTNESS", 1.3, " x the time by hand",
					(results) -> divide(results.median(store.store(), Stores.ETCD_BY_HAND.title(), StorePairs.PAIRS),
							results.median(store.store(), store.title(), StorePairs.PAIRS)));
		}
	}

	private void databases() {
		for (DatabaseLocks database : DatabaseLocks.values()) {
			for (DatabaseScenario scenario : DatabaseScenario.values()) {
				double limit = (database.isSql() && scenario == DatabaseScenario.DELAYED_SEPARATE) ? 1.8 : 1;
				add(database.id(), scenario.title(), true, limit, TIMES_BEST,
						(results) -> againstTheFaster(results, database.id(), scenario.title()));
			}
		}
	}

	private static Optional<Measurement> againstTheFaster(Results results, String workload, String metric) {
		return Stream.of(DatabaseContestants.SHEDLOCK, DatabaseContestants.REGISTRY)
			.flatMap((other) -> results.find(workload, other.title(), metric).stream())
			.max(Comparator.comparingDouble(Measurement::median))
			.flatMap((faster) -> results.find(workload, DatabaseContestants.EFFICIENCY.title(), metric)
				.map((ours) -> ours.dividedBy(faster)));
	}

	private void wholeJob() {
		wholeJob(JobContestants.CORRECTNESS_TEMPLATE, JobContestants.REDISSON, 0.7, 0.7, 0.7, 0.7, 0.7, 0.7);
		wholeJob(JobContestants.CORRECTNESS, JobContestants.REDISSON, 1.1, 1.3, 1.6, 1.0, 1.2, 1.2);
		wholeJob(JobContestants.TRANSACTION, JobContestants.ADVISORY, 0.8, 0.8, 0.8, 0.95, 0.8, 0.95);
		wholeJob(JobContestants.LOCKED_TRANSACTION, JobContestants.CORRECTNESS, 0.95, 0.95, 0.95, 0.95, 0.95, 0.95);
		String waiters = JobScenario.WAITERS.title();
		for (JobContestants ours : JobContestants.values()) {
			if (ours.hasWaiters()) {
				add(WholeJob.ID, ours.title() + ", " + waiters, true, 0.7, " x without them",
						(results) -> results.find(WholeJob.ID, ours.title(), waiters));
			}
		}
		for (JobContestants ours : List.of(JobContestants.CORRECTNESS, JobContestants.LOCKED_TRANSACTION,
				JobContestants.TRANSACTION)) {
			atMost(WholeJob.ID, ours.title(), 4, " " + JdbcOnPostgres.ROUND_TRIPS,
					(results) -> results.median(WholeJob.ID, ours.title(), JdbcOnPostgres.ROUND_TRIPS));
		}
	}

	private void jpaJob() {
		List<JobScenario> delayed = Stream.of(JobScenario.values()).filter(JobScenario::isDelayed).toList();
		for (JobScenario scenario : delayed) {
			job(JpaJob.ID, scenario, JpaContestants.CORRECTNESS, JpaContestants.REDISSON, 0.75);
		}
		for (JobScenario scenario : delayed) {
			job(JpaJob.ID, scenario, JpaContestants.EFFICIENCY_PAGE, JpaContestants.REDISSON_PAGE, 0.5);
		}
	}

	/** The limits are in the order of the scenarios. */
	private void wholeJob(JobContestants ours, JobContestants other, double... limits) {
		for (int i = 0; i < limits.length; i++) {
			job(WholeJob.ID, JobScenario.values()[i], ours, other, limits[i]);
		}
	}

	/**
	 * Compare each round by itself, because the machine's speed varies between rounds.
	 */
	private void job(String workload, JobScenario scenario, JobContestant ours, JobContestant other, double limit) {
		String metric = scenario.title();
		add(workload, ours.title() + ", " + metric, true, limit, " x " + other.title(),
				(results) -> results.find(workload, ours.title(), metric)
					.flatMap((rounds) -> results.find(workload, other.title(), metric).map(rounds::dividedBy)));
	}

	private void oldKeys(String id) {
		atMost(id, "ten times the rows", 15, " x the time",
				(results) -> divide(results.median(id, OldKeys.LARGE, OldKeys.TIME),
						results.median(id, OldKeys.SMALL, OldKeys.TIME)));
		atLeast(id, OldKeys.RATE, 100, " rows/s", (results) -> results.median(id, OldKeys.LARGE, OldKeys.RATE));
		atLeast(id, OldKeys.KEPT, 0.8, " of its throughput",
				(results) -> results.median(id, OldKeys.LARGE, OldKeys.KEPT));
	}

	private void costs() {
		atMost(Submissions.ID, Submissions.LARGE, 2, " x the time without the annotation",
				(results) -> divide(results.median(Submissions.ID, Submissions.GUARDED, Submissions.LARGE),
						results.median(Submissions.ID, Submissions.PLAIN, Submissions.LARGE)));
		atMost("renewal", "10 000 leases", 110, " commands per interval",
				(results) -> results.median("renewal", Renewal.OURS, Renewal.COMMANDS));
	}

	private void startUp(String ours) {
		add(StartUp.ID, ours, false, 1.07, " x ShedLock", (results) -> results.find(StartUp.ID, ours, StartUp.TIME)
			.flatMap((rounds) -> results.find(StartUp.ID, StartUp.SHEDLOCK, StartUp.TIME).map(rounds::dividedBy)));
	}

	private void atLeast(String workload, String what, double limit, String unit,
			Function<Results, OptionalDouble> measured) {
		add(workload, what, true, limit, unit, oneSample(workload, what, unit, measured));
	}

	private void atMost(String workload, String what, double limit, String unit,
			Function<Results, OptionalDouble> measured) {
		add(workload, what, false, limit, unit, oneSample(workload, what, unit, measured));
	}

	private void add(String workload, String what, boolean atLeast, double limit, String unit,
			Function<Results, Optional<Measurement>> measured) {
		String text = what + (atLeast ? ": at least " : ": at most ") + Numbers.text(limit) + unit;
		this.targets.add(new Target(workload, text, atLeast, limit, measured));
	}

	private static Function<Results, Optional<Measurement>> oneSample(String workload, String what, String unit,
			Function<Results, OptionalDouble> measured) {
		return (results) -> measured.apply(results)
			.stream()
			.mapToObj((number) -> new Measurement(workload, what, "target", unit, List.of(number)))
			.findFirst();
	}

	private static Function<Results, OptionalDouble> ratio(String workload, String metric, Contestants ours,
			Collection<Contestants> others) {
		return (results) -> divide(results.median(workload, ours.title(), metric),
				all(results, workload, metric, others).max());
	}

	private static DoubleStream all(Results results, String workload, String metric, Collection<Contestants> of) {
		return of.stream().flatMapToDouble((other) -> results.median(workload, other.title(), metric).stream());
	}

	private static OptionalDouble divide(OptionalDouble one, OptionalDouble other) {
		return (one.isPresent() && other.isPresent()) ? OptionalDouble.of(one.getAsDouble() / other.getAsDouble())
				: OptionalDouble.empty();
	}

}
