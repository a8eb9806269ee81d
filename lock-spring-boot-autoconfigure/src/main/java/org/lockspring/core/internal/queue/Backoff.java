package org.lockspring.core.internal.queue;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * The pauses between the requests of one process for a busy lock. They grow while one
 * holder keeps it. Without signals, they shrink whenever another holder has come first,
 * until the process cannot miss the pause after a {@linkplain Streaks streak}. Part of a
 * {@link LockStateMachine}.
 */
final class Backoff {

	static final long MIN_PAUSE = Duration.ofMillis(10).toNanos();

	static final long MAX_PAUSE = Duration.ofMillis(200).toNanos();

	/** Signals may be lost, so a caller that relies on them still asks sometimes. */
	private static final long MAX_PAUSE_WITH_SIGNALS = Duration.ofMillis(800).toNanos();

	private long pause = MIN_PAUSE;

	/** The longest pause without signals, while the lock keeps changing hands. */
	private long limit = MAX_PAUSE;

	private @Nullable String holder;

	private long holderSince;

	private long roundTrip;

	/** The longest time for which an earlier holder was seen. */
	private long longestTurn;

	/** The process has got the lock. */
	void reset() {
		this.pause = MIN_PAUSE;
		unavailable();
	}

	/** The store has failed, and must not be asked as often as for a contended lock. */
	void unavailable() {
		this.limit = MAX_PAUSE;
		this.holder = null;
		this.longestTurn = 0;
	}

	/** The store has answered that the lock is busy, and may have named its owner. */
	void busy(@Nullable String owner, long sentAt, long now) {
		this.roundTrip = now - sentAt;
		if (owner != null && !owner.equals(this.holder)) {
			if (this.holder != null) {
				this.limit = Math.max(MIN_PAUSE, this.limit / 2);
				this.longestTurn = Math.max(this.longestTurn, now - this.holderSince);
			}
			this.holder = owner;
			this.holderSince = now;
		}
	}

	void signalled() {
		this.pause = MAX_PAUSE_WITH_SIGNALS;
	}

	/** Return the next pause in nanoseconds, without jitter. */
	long next(long now, boolean signalsWork) {
		boolean changesHands = now - this.holderSince <= 2 * this.longestTurn + MAX_PAUSE;
		// A store that answers slowly may be overloaded
		long polling = changesHands ? Math.min(MAX_PAUSE, Math.max(this.limit, this.roundTrip)) : MAX_PAUSE;
		long longest = signalsWork ? MAX_PAUSE_WITH_SIGNALS : polling;
		long next = Math.min(this.pause, longest);
		this.pause = 2 * next;
		return next;
	}

}
