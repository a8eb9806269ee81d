package org.lockspring.leader;

import java.time.Duration;
import java.util.concurrent.Future;

import org.lockspring.internal.LibraryTimer;

/**
 * The timer of an election. It must use the same clock as the template, so tests replace
 * both together.
 */
interface LeaderTimer {

	/** The timer of the library. */
	LeaderTimer SYSTEM = new LeaderTimer() {

		@Override
		public Future<?> schedule(long delay, Runnable task) {
			return LibraryTimer.schedule(delay, task);
		}

		@Override
		public void sleep(Duration duration) throws InterruptedException {
			Thread.sleep(duration.toMillis());
		}

	};

	/**
	 * Run a task later. The task must not block.
	 * @param delay in nanoseconds
	 * @return cancels the task, so that it keeps no thread alive
	 */
	Future<?> schedule(long delay, Runnable task);

	void sleep(Duration duration) throws InterruptedException;

}
