package org.lockspring.core.internal.queue;

import java.util.concurrent.Executor;
import java.util.concurrent.Future;

/**
 * The clock, the timer, the threads and the randomness of a template. Leases expire and
 * are renewed by this clock, which tests can replace with a virtual one.
 */
public interface LockScheduler extends Executor, AutoCloseable {

	/** Return the time in nanoseconds, on a monotonic clock that starts near zero. */
	long now();

	/** Run a task that may block. This method never rejects it, even after the close. */
	@Override
	void execute(Runnable task);

	/**
	 * {@linkplain #execute Run} a task later.
	 * @param delay in nanoseconds
	 * @return cancels the task
	 */
	Future<?> schedule(long delay, Runnable task);

	/** Run a task that calls observers. Such tasks wait for each other. */
	default void report(Runnable task) {
		execute(task);
	}

	/** Return a number from 0 to 1. */
	double random();

	/** End the threads that have no work. */
	@Override
	void close();

}
