package org.lockspring.internal.base.line;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;

/**
 * The time during which a caller holds an entry.
 *
 * @param since when the caller began to hold it
 * @param end when the lease ends unless it is renewed
 * @param unused the tokens for the next holders, which end with this hold
 */
public record Hold(Holder caller, LockAttempt attempt, LockEntry entry, Duration ttl, long since, long end,
		@Nullable TokenBatch unused) {

	public long remaining(long now) {
		return Math.min(this.end - now, this.entry.sessionNanos());
	}

	/** The entry no longer ends when the unused tokens expect it to. */
	Hold renewed(Duration ttl, long end) {
		return new Hold(this.caller, this.attempt, this.entry, ttl, this.since, end, null);
	}

}
