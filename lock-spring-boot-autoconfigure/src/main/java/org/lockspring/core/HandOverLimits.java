package org.lockspring.core;

import java.time.Duration;

import org.lockspring.core.internal.queue.Limits;

/**
 * Limits for the hand-over of a lock within one process while other processes wait.
 *
 * @param enabled whether a process hands over locks
 * @param maxConsecutive how often a process hands over a lock before it releases it
 * @param maxTime how long after the acquisition a process can still hand over a lock
 * @since 0.1.0
 */
public record HandOverLimits(boolean enabled, int maxConsecutive, Duration maxTime) {

	/**
	 * The default limits: 1000 times within 50 ms.
	 */
	public static final HandOverLimits DEFAULT = new HandOverLimits(true, 1000, Duration.ofMillis(50));

	Limits forQueues() {
		return new Limits(this.enabled, this.maxConsecutive, this.maxTime);
	}

}
