package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.once.RunPeriod;

/**
 * The time for which the current run of a scheduled job has been due without finishing.
 * One thread asks the database, so that reading the time sends no request.
 */
final class OverdueRun {

	/** How soon an instance notices that another one has finished the run. */
	private static final Duration POLL = Duration.ofMinutes(1);

	private final RunPeriods periods;

	private final Supplier<Instant> clock;

	private final Function<RunPeriod, @Nullable Instant> dueSince;

	private final Stopwatch stopwatch;

	private volatile @Nullable Due due;

	private volatile @Nullable RunPeriod finished;

	/**
	 * Create an instance.
	 * @param dueSince returns {@code null} for a period that has no work left
	 */
	OverdueRun(RunPeriods periods, Supplier<Instant> clock, Function<RunPeriod, @Nullable Instant> dueSince,
			Stopwatch stopwatch) {
		this.periods = periods;
		this.clock = clock;
		this.dueSince = dueSince;
		this.stopwatch = stopwatch;
	}

	/** Ask the database, and return the time until the answer may have changed. */
	Duration check() {
		Instant now = this.clock.get();
		Duration elapsed = this.stopwatch.elapsed();
		RunPeriod period = this.periods.containing(now);
		Instant since = period.equals(this.finished) ? null : this.dueSince.apply(period);
		Duration left = Duration.between(now, period.end().toInstant());
		if (since == null) {
			this.finished = period;
			this.due = null;
			return left;
		}
		this.due = new Due(period, elapsed.minus(Duration.between(since, now)));
		return Collections.min(List.of(left, POLL));
	}

	/** Note that this instance has finished a run. */
	void finish(RunPeriod period) {
		this.finished = period;
	}

	/** Return the time; zero if no run is due. */
	Duration time() {
		Due current = this.due;
		return (current == null || current.period().equals(this.finished)) ? Duration.ZERO
				: this.stopwatch.elapsed().minus(current.since());
	}

	/** A run, and the time on the stopwatch at which it became due. */
	private record Due(RunPeriod period, Duration since) {
	}

}
