package org.lockspring.core.internal.queue;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockHolder;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition.Busy;
import org.lockspring.backend.LockBackend;

/**
 * What the store's latest answers tell the callers that wait for one lock. Part of a
 * {@link LockStateMachine}.
 */
final class Answers {

	private boolean known;

	/** The store's latest answer if it was a failure; {@code null} if it was "busy". */
	private @Nullable LockUnavailableException failure;

	/** The store's latest answer "busy", and when it came. */
	private @Nullable Busy busy;

	private long busyAt;

	/** Return whether it is known that the lock is held or the store unavailable. */
	boolean isKnown() {
		return this.known;
	}

	/** Return whether it is known that this process or another one holds the lock. */
	boolean isHeld() {
		return this.known && this.failure == null;
	}

	/** Return whether the latest answer has refused a writer because of readers. */
	boolean isHeldByReaders() {
		return isHeld() && this.busy != null && LockBackend.isReaders(this.busy.owner());
	}

	@Nullable LockUnavailableException failure() {
		return this.failure;
	}

	long busyAt() {
		return this.busyAt;
	}

	/** Return the holder that the store has named. */
	@Nullable LockHolder holder(Rules rules, long now) {
		if (this.busy == null || this.busy.owner() == null) {
			return null;
		}
		Duration left = this.busy.retryAfter();
		return rules.holder(this.busy.owner(),
				(left != null) ? Duration.ofNanos(Math.max(0, left.toNanos() - now + this.busyAt)) : null);
	}

	void granted() {
		this.known = true;
		this.failure = null;
		this.busy = null;
	}

	/** The store has found an entry, which may be one that this process is releasing. */
	void busy(Busy answer, long now) {
		this.busy = answer;
		this.busyAt = now;
	}

	/**
	 * The callers have to wait.
	 * @param reason {@code null} if the lock is busy
	 */
	void denied(@Nullable LockUnavailableException reason) {
		this.known = true;
		this.failure = reason;
	}

	/** Let the callers wait for a new answer. */
	void outdate() {
		this.known = false;
	}

}
