package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.once.RunPeriod;

/**
 * Records each period of one scheduled job that has ended without a run. Every instance
 * checks, and one of them logs and counts. Not thread-safe.
 */
final class MissedPeriods {

	private static final Log logger = LogFactory.getLog(MissedRuns.class);

	/** A job for every second misses too many periods in a long outage. */
	private static final int MAX_AT_ONCE = 1000;

	private static final int FAILURES = 10;

	private static final Duration WHILE_RUNNING = Duration.ofMinutes(1);

	private static final BinaryOperator<Instant> EARLIER = BinaryOperator.minBy(Comparator.naturalOrder());

	private final String name;

	private final String description;

	private final OnceJob job;

	private final RunStore store;

	private final RunHistory history;

	private final FirstStarts starts;

	private final String instance;

	private final RunListener listener;

	private final Supplier<@Nullable String> holder;

	/** The period before which all have been checked. */
	private @Nullable RunPeriod checked;

	/** The holder that has put off the last check; {@code null} if none has. */
	private @Nullable Running running;

	private Instant dueSince = Instant.MAX;

	MissedPeriods(String name, String description, OnceJob job, RunStore store, RunHistory history, FirstStarts starts,
			String instance, RunListener listener, Supplier<@Nullable String> holder) {
		this.holder = holder;
		this.name = name;
		this.description = description;
		this.job = job;
		this.store = store;
		this.history = history;
		this.starts = starts;
		this.instance = instance;
		this.listener = listener;
	}

	/**
	 * Record the periods that were missed.
	 * @return the time until the next check
	 */
	Duration check() {
		Instant now = this.store.now();
		RunPeriod current = this.job.periods().containing(now);
		RunPeriod until = current.equals(this.checked) ? null : firstOpen(current);
		if (until != null && !until.equals(this.checked)) {
			List<StoredRun> runs = this.history.until(this.name, this.job, until);
			List<RunPeriod> missed = record(unsettled(runs, until), now);
			log(missed, runs);
			this.listener.ended(this.job, Outcome.MISSED, missed.size());
			this.checked = until;
		}
		Duration left = Duration.between(now, current.end().toInstant());
		return current.equals(this.checked) ? left : Collections.min(List.of(left, WHILE_RUNNING));
	}

	/**
	 * Return the earliest period whose run may still be going on; {@code null} if that
	 * can be any. A run in steps has no row before its end, so only its lock shows it.
	 */
	private @Nullable RunPeriod firstOpen(RunPeriod current) {
		Running before = this.running;
		String owner = this.holder.get();
		this.running = (owner != null) ? new Running(owner, current) : null;
		if (owner == null) {
			return current;
		}
		// Another holder has begun after the last check
		return (before != null && !before.owner().equals(owner)) ? before.seenIn() : null;
	}

	/**
	 * Return the periods without a run that were due, the oldest first: those that began
	 * while this process was running, and those after the time of the run before them.
	 */
	private List<RunPeriod> unsettled(List<StoredRun> runs, RunPeriod current) {
		RunPeriods periods = this.job.periods();
		Map<RunPeriod, Instant> settled = settled(runs);
		Instant due = EARLIER.apply(this.dueSince, dueSince(runs));
		this.dueSince = due;
		// Runs before the oldest one that was read are unknown, or forgotten
		Instant first = (this.checked != null) ? this.checked.begin().toInstant()
				: settled.keySet().stream().map((period) -> period.end().toInstant()).reduce(due, EARLIER);
		Deque<RunPeriod> unsettled = new ArrayDeque<>();
		Stream
			.iterate(periods.before(current), (period) -> !period.begin().toInstant().isBefore(first), periods::before)
			.limit(MAX_AT_ONCE)
			.filter((period) -> !settled.containsKey(period))
			.filter((period) -> !period.begin().toInstant().isBefore(due) || follows(period, settled))
			.forEach(unsettled::addFirst);
		return List.copyOf(unsettled);
	}

	/**
	 * Return since when the job is known to be due. Before its first run, its failures
	 * and its first start tell.
	 */
	private Instant dueSince(List<StoredRun> runs) {
		Instant start = (this.job.fromNextTick() && runs.isEmpty()) ? this.starts.of(this.job).startedAt()
				: this.starts.ofProcess();
		return this.store.latest(this.name, FAILURES)
			.stream()
			.filter((run) -> run.outcome() == Outcome.FAILED && run.periodEnd() != null)
			.filter((failed) -> runs.stream().allMatch((run) -> failed.startedAt().isBefore(run.begin())))
			.map((failed) -> this.job.periods().containing(failed.startedAt()).begin().toInstant())
			.reduce(start, EARLIER);
	}

	/**
	 * Return the periods that have a run, each with the time until which no other run was
	 * due: that of a monthly schedule also stands for the other days of its month.
	 */
	private Map<RunPeriod, Instant> settled(List<StoredRun> runs) {
		Map<RunPeriod, Instant> settled = new HashMap<>();
		Instant next = Instant.MAX;
		for (StoredRun run : runs) {
			RunPeriod period = PeriodMatch.of(run, this.job.periods());
			Duration length = Duration.between(run.begin(), run.end());
			// Without an offset, the match may be one off, which looks like a gap
			boolean noGap = run.offset() == null && next.isBefore(run.end().plus(length.dividedBy(2)));
			settled.putIfAbsent(period, noGap ? Instant.MAX : period.begin().toInstant().plus(length));
			next = run.begin();
		}
		return settled;
	}

	private static boolean follows(RunPeriod period, Map<RunPeriod, Instant> settled) {
		Instant middle = period.begin().toInstant().plus(RunPeriods.length(period).dividedBy(2));
		return settled.entrySet()
			.stream()
			.filter((run) -> run.getKey().begin().isBefore(period.begin()))
			.max(Comparator.comparing((run) -> run.getKey().begin().toInstant()))
			.filter((run) -> run.getValue().isBefore(middle))
			.isPresent();
	}

	/**
	 * Record periods, and return those to log. Instances that start together share the
	 * records, so the one that writes the last of them logs them all.
	 */
	private List<RunPeriod> record(List<RunPeriod> periods, Instant now) {
		List<RunPeriod> missed = new ArrayList<>();
		boolean last = false;
		for (RunPeriod period : periods) {
			LockRun other = this.store.add(RunPeriods.run(period, this.name, Outcome.MISSED, this.instance, now),
					this.history.settling(this.job, period));
			if (other == null || other.outcome() == Outcome.MISSED) {
				missed.add(period);
				last = other == null;
			}
		}
		return last ? missed : List.of();
	}

	private void log(List<RunPeriod> missed, List<StoredRun> runs) {
		if (missed.isEmpty()) {
			return;
		}
		RunPeriod first = missed.get(0);
		String last = runs.stream()
			.filter((stored) -> stored.begin().isBefore(first.begin().toInstant()))
			.map(StoredRun::run)
			.findFirst()
			.map((run) -> "Its last run began at %s (%s, by %s)".formatted(run.startedAt(), run.outcome(),
					run.instance()))
			.orElse("No earlier run is known");
		logger.warn(("The scheduled work of lock %s was not done in %s from %s to %s. %s. Check whether the scheduler "
				+ "of an instance runs, and whether the work fails")
			.formatted(this.description, (missed.size() == 1) ? "the period" : missed.size() + " periods",
					RunPeriods.name(first), missed.get(missed.size() - 1).end().toInstant(), last));
	}

	private record Running(String owner, RunPeriod seenIn) {
	}

}
