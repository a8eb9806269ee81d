package org.lockspring.once;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;
import org.lockspring.backend.RunStore;
import org.lockspring.backend.StoredRun;

/**
 * Tells which periods of a job are settled: done, begun for good, or missed.
 */
final class RunHistory {

	/** Enough for the current period and the one before it, under several schedules. */
	private static final int LATEST = 10;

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
		// On an instance with another schedule, the same period may begin much later
		Instant limit = job.periods().after(period).end().toInstant().plus(Duration.ofDays(1));
		return this.store.latestPeriods(name, limit, LATEST).stream().filter((run) -> isOwn(run, job)).toList();
	}

	/** The runs of another method with the same key are not those of an old schedule. */
	private boolean isOwn(StoredRun run, OnceJob job) {
		Set<RunPeriods> all = this.schedules.getOrDefault(job.name(), Set.of());
		return all.size() < 2 || job.periods().hasPeriodOf(run)
				|| all.stream().noneMatch((other) -> other.hasPeriodOf(run));
	}

	/** Return the run that counts for a period; {@code null} if there is none. */
	@Nullable LockRun settling(String name, OnceJob job, RunPeriod period) {
		return find(name, job, period, (run, match) -> match.equals(period));
	}

	/**
	 * Return the run because of which the work of the current period is not to be done.
	 * If the tick has moved to a later time, a run can count for the next period already.
	 */
	@Nullable LockRun preventing(String name, OnceJob job, RunPeriod current) {
		return find(name, job, current, (run, match) -> match.equals(current)
				|| (match.begin().isAfter(current.begin()) && run.begin().isBefore(current.end().toInstant())));
	}

	private @Nullable LockRun find(String name, OnceJob job, RunPeriod period,
			BiPredicate<StoredRun, RunPeriod> counts) {
		return until(name, job, period).stream()
			.filter((stored) -> stored.run().period().equals(period.name())
					|| counts.test(stored, PeriodMatch.of(stored, job.periods())))
			.map(StoredRun::run)
			.findFirst()
			.orElse(null);
	}

}
