package org.lockspring.leader;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The timer of an election. It must use the same clock as the template, so tests replace
 * both together.
 */
interface LeaderTimer {

	/** The timer of the JVM. */
	LeaderTimer SYSTEM = new LeaderTimer() {

		@Override
		public void schedule(long delay, Runnable task) {
			CompletableFuture.delayedExecutor(delay, TimeUnit.NANOSECONDS, Runnable::run).execute(task);
		}

		@Override
		public void sleep(Duration duration) throws InterruptedException {
			Thread.sleep(duration.toMillis());
		}

	};

	/**
	 * Run a task later. The task must not block.
	 * @param delay in nanoseconds
	 */
	void schedule(long delay, Runnable task);

	void sleep(Duration duration) throws InterruptedException;

}
