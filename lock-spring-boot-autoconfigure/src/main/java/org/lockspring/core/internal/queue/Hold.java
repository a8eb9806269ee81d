package org.lockspring.core.internal.queue;

import java.time.Duration;

import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;

/**
 * The time during which a caller holds an entry.
 *
 * @param since when the caller began to hold it
 * @param end when the lease ends unless it is renewed
 */
public record Hold(Holder caller, LockAttempt attempt, LockEntry entry, Duration ttl, long since, long end) {

	public long remaining(long now) {
		return Math.min(this.end - now, this.entry.sessionNanos());
	}

	Hold renewed(Duration ttl, long end) {
		return new Hold(this.caller, this.attempt, this.entry, ttl, this.since, end);
	}

}
