package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.lockspring.once.RunPeriod;

/**
 * Recognizes calls that are meant for the next tick. Clocks differ, so a scheduler may
 * call shortly before the database's clock reaches the tick, and not again in that
 * period. The margin is a minute, a quarter of the period, or a quarter of the time since
 * the job's previous call, whichever is least: a caller that polls will come again, and
 * the requests to a busy endpoint must not pile up.
 */
final class EarlyCalls {

	private static final Duration MAX_EARLY = Duration.ofMinutes(1);

	/** A job that is forgotten gets the full margin. */
	private static final int MAX_JOBS = 1000;

	/** The latest call of each job that has not waited. */
	private final Map<String, Instant> previous = new LinkedHashMap<>();

	/** Note a call, and return how long it must wait for its tick; zero if it is due. */
	synchronized Duration waitTime(OnceJob job, RunPeriod period, Instant now) {
		Instant before = this.previous.get(job.name());
		Duration interval = (before != null) ? Duration.between(before, now).abs() : RunPeriods.length(period);
		Duration margin = Collections
			.min(List.of(MAX_EARLY, RunPeriods.length(period).dividedBy(4), interval.dividedBy(4)));
		Duration left = Duration.between(now, period.end().toInstant());
		if (left.compareTo(margin) <= 0) {
			// Not noted, so that the scheduler's calls for other keys wait too
			return left;
		}
		this.previous.put(job.name(), now);
		if (this.previous.size() > MAX_JOBS) {
			this.previous.remove(this.previous.keySet().iterator().next());
		}
		return Duration.ZERO;
	}

}
