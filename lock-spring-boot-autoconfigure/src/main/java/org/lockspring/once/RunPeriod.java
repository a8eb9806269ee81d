package org.lockspring.once;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;

import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.StoredRun;

/**
 * A period in which work is done once. Both times are in the time zone of the schedule,
 * so {@code begin().toLocalDate()} is the calendar day that the work serves.
 *
 * @param begin the tick with which the period begins, inclusive
 * @param end the next tick, exclusive
 * @since 0.1.0
 * @see CurrentRun
 */
public record RunPeriod(OffsetDateTime begin, OffsetDateTime end) {

	/** Return the period's part of the primary key. */
	String name() {
		return this.begin.toInstant().toString();
	}

	/** Return a run in this period that has not ended. */
	StoredRun run(String lock, Outcome outcome, String instance, Instant start) {
		return new StoredRun(new LockRun(lock, name(), this.end.toInstant(), outcome, instance, start, Duration.ZERO),
				this.begin.getOffset());
	}

	Duration length() {
		return Duration.between(this.begin, this.end);
	}

}
