package org.lockspring.jdbc.internal.fence;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** The end of a claim's wait. Like the wait of a statement, it ignores interrupts. */
record ClaimDeadline(long nanos) {

	static ClaimDeadline after(Duration time) {
		return new ClaimDeadline(System.nanoTime() + time.toNanos());
	}

	Duration left() {
		return Duration.ofNanos(this.nanos - System.nanoTime());
	}

	boolean hasPassed() {
		return left().isNegative();
	}

	/** Pause between two attempts, but not beyond the deadline. */
	void pause(Duration time) {
		boolean interrupted = Thread.interrupted();
		LockSupport.parkNanos(Math.min(time.toNanos(), left().toNanos()));
		if (interrupted) {
			Thread.currentThread().interrupt();
		}
	}

}
