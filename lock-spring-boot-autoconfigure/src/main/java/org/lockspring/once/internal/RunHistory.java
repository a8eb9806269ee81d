package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;

import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.once.RunPeriod;

/**
 * Tells which periods of a job are settled: done, begun for good, or missed.
 */
final class RunHistory {

	/** Enough for the current period and the one before it, under several schedules. */
	private static final int LATEST = 10;

	/** Stored periods are compared as texts, and must stay below the marker "9". */
	private static final Instant END_OF_TIME = Instant.parse("8999-01-01T00:00:00Z");

	private final RunStore store;

	/** The schedules of this application, by the name of their job. */
	private final Map<String, Set<RunPeriods>> schedules = new ConcurrentHashMap<>();

	RunHistory(RunStore store) {
		this.store = store;
	}

	void declare(OnceJob job) {
		if (job.periods().isPeriodic()) {
			this.schedules.computeIfAbsent(job.name(), (name) -> ConcurrentHashMap.newKeySet()).add(job.periods());
		}
	}

	/**
	 * Return the latest runs of a job that count for a period or an earlier one, and
	 * perhaps for the next; the latest first.
	 */
	List<StoredRun> until(String name, OnceJob job, RunPeriod period) {
		return this.store.latestPeriods(name, limit(job, period), LATEST)
			.stream()
			.filter((run) -> isOwn(run, job))
			.toList();
	}

	/** On an instance with another schedule, the same period may begin much later. */
	private static Instant limit(OnceJob job, RunPeriod period) {
		return job.periods().after(period).end().toInstant().plus(Duration.ofDays(1));
	}

	/** The runs of another method with the same key are not those of an old schedule. */
	private boolean isOwn(StoredRun run, OnceJob job) {
		Set<RunPeriods> all = this.schedules.getOrDefault(job.name(), Set.of());
		return all.size() < 2 || job.periods().hasPeriodOf(run)
				|| all.stream().noneMatch((other) -> other.hasPeriodOf(run));
	}

	/** Return the search for a run that counts for a period. */
	RivalSearch settling(OnceJob job, RunPeriod period) {
		return search(job, period, (run, match) -> match.equals(period));
	}

	/**
	 * Return the search for a run because of which the work of the current period is not
	 * to be done. If the tick has moved to a later time, a run can count for the next
	 * period already.
	 */
	RivalSearch preventing(OnceJob job, RunPeriod current) {
		return search(job, current, (run, match) -> match.equals(current)
				|| (match.begin().isAfter(current.begin()) && run.begin().isBefore(current.end().toInstant())));
	}

	/**
	 * Return the search for a run from the time when a job with {@code forever} had
	 * periods. The runs of another method with the same key do not count.
	 */
	RivalSearch anyPeriod(OnceJob job) {
		Set<RunPeriods> others = this.schedules.getOrDefault(job.name(), Set.of());
		return new RivalSearch(END_OF_TIME, LATEST,
				(runs) -> runs.stream()
					.filter((stored) -> others.stream().noneMatch((other) -> other.hasPeriodOf(stored)))
					.map(StoredRun::run)
					.filter((run) -> run.outcome() != Outcome.MISSED)
					.findFirst()
					.orElse(null));
	}

	private RivalSearch search(OnceJob job, RunPeriod period, BiPredicate<StoredRun, RunPeriod> counts) {
		return new RivalSearch(limit(job, period), LATEST,
				(runs) -> runs.stream()
					.filter((stored) -> stored.run().period().equals(RunPeriods.name(period))
							|| (isOwn(stored, job) && counts.test(stored, PeriodMatch.of(stored, job.periods()))))
					.map(StoredRun::run)
					.findFirst()
					.orElse(null));
	}

}
