package org.lockspring.messaging.internal;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;

/**
 * A call of a {@code once} method that has returned. Its caller's transaction may still
 * have rolled it back.
 *
 * @param result what it has returned
 * @param starts identify its completion records, one for each database
 */
public record Run(@Nullable Object result, List<Instant> starts) {

	/** Return whether a completion record is that of this call. */
	boolean hasWritten(LockRun stored) {
		return this.starts.contains(stored.startedAt().truncatedTo(ChronoUnit.MILLIS));
	}

}
