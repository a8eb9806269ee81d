package org.lockspring.core.internal.queue;

import java.time.Duration;

/**
 * Shares one lock between processes. The callers of one process pass the lock to each
 * other, which is much faster than asking the store. After some time the process releases
 * the lock and lets other processes acquire it first.
 */
final class Fairness {

	/** How long to wait if no other process was seen. One may just have been notified. */
	private static final long SHORT_PAUSE = Duration.ofMillis(3).toNanos();

	/** How long to wait for other processes, so that they run on a busy machine too. */
	private static final long LONG_PAUSE = Duration.ofMillis(20).toNanos();

	/**
	 * How long to wait after a release by another process. The pause shrinks while the
	 * process waits: whoever has waited longest asks first.
	 */
	private static final long HANDICAP = Duration.ofMillis(4).toNanos();

	private static final long ROUND = Duration.ofMillis(300).toNanos();

	private final Limits limits;

	private long acquiredAt;

	private int handOvers;

	private boolean busy;

	private boolean contended;

	private long yieldedAt = -ROUND;

	Fairness(Limits limits) {
		this.limits = limits;
	}

	/** The store has answered that another process holds the lock. */
	void contended() {
		this.busy = true;
	}

	/** The store has granted the lock to this process. */
	void acquired(long now) {
		this.acquiredAt = now;
		this.handOvers = 0;
		this.contended = this.busy;
		this.busy = false;
	}

	void handedOver() {
		this.handOvers++;
	}

	boolean allowsHandOver(long now) {
		return this.limits.enabled() && !isExhausted(now);
	}

	/** Return whether the process has had the lock for long enough. */
	boolean isExhausted(long now) {
		return this.limits.enabled() && (this.handOvers >= this.limits.maxConsecutive()
				|| now - this.acquiredAt > this.limits.maxTime().toNanos());
	}

	/**
	 * Let other processes acquire the lock first.
	 * @param random a number from 0 to 1
	 * @return how long to wait, in nanoseconds
	 */
	long yieldToOthers(long now, double random) {
		this.yieldedAt = this.contended ? now : now - ROUND;
		long pause = this.contended ? LONG_PAUSE : SHORT_PAUSE;
		return (long) (pause * (1 + 2 * random) / 3);
	}

	/** Return how long to wait after a release by another process, in nanoseconds. */
	long handicap(long now) {
		return HANDICAP - HANDICAP * Math.min(ROUND, now - this.yieldedAt) / ROUND;
	}

}
