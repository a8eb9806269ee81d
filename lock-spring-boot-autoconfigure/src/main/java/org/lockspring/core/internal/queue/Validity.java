package org.lockspring.core.internal.queue;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;

/** How long an entry lasts, and for whom that is enough. */
final class Validity {

	private Validity() {
	}

	/**
	 * Return how long an entry is certainly there, counted from before the request was
	 * sent: the clock of the store may be one percent faster, and it may count in
	 * milliseconds. This is the allowance of the <a href=
	 * "https://redis.io/docs/latest/develop/use/patterns/distributed-locks/">Redis
	 * documentation</a>.
	 */
	static long of(Duration ttl) {
		long nanos = ttl.toNanos();
		return nanos - nanos / 100 - Duration.ofMillis(2).toNanos();
	}

	/**
	 * Return whether a caller can use an entry that was created for another one. The
	 * entry must last for most of the caller's ttl. It must not last longer, since it
	 * blocks others if the process crashes.
	 */
	static boolean suits(Caller caller, LockAttempt attempt, LockEntry entry, long end, long now) {
		long ttl = caller.ttl().toNanos();
		long left = end - now;
		return entry.isTransferable() && caller.request().mode() == attempt.mode()
				&& caller.request().shared() == attempt.shared() && left <= ttl && left > ttl - ttl / 3;
	}

	/** Return whether a caller can use the grant of one that has given up. */
	static boolean standsIn(Caller caller, LockAttempt attempt, LockEntry entry, @Nullable TokenBatch batch, long end,
			long now) {
		if (batch != null && entry.isTransferable() && batch.serves(caller.request(), caller.since(), now)) {
			return true;
		}
		return suits(caller, attempt, entry, end, now) && (batch == null || batch.isIssuedAfter(caller.since()));
	}

}
