package org.lockspring.backend.internal;

import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;

/**
 * A run as a {@link RunStore} keeps it.
 *
 * @param run the run, whose key is the full name of its lock
 * @param offset the offset from UTC with which its period began in the time zone of its
 * schedule, which determines the calendar day; {@code null} if it is unknown
 */
public record StoredRun(LockRun run, @Nullable ZoneOffset offset) {

	/**
	 * Return the beginning of the period of a run that is not done {@code forever}.
	 * @return the tick
	 */
	public Instant begin() {
		return Instant.parse(this.run.period());
	}

	/**
	 * Return the end of the period of a run that is not done {@code forever}.
	 * @return the next tick
	 */
	public Instant end() {
		return Objects.requireNonNull(this.run.periodEnd());
	}

}
