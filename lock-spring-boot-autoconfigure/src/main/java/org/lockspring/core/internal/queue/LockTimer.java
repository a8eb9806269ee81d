package org.lockspring.core.internal.queue;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.FullHeap;

/**
 * Runs one task for all locks whenever something has to happen. Most locks are released
 * before that time comes, so a lock that needs no earlier run than others only costs a
 * comparison.
 */
final class LockTimer implements AutoCloseable {

	private static final Log logger = LogFactory.getLog(LockTimer.class);

	private static final long NEVER = Long.MAX_VALUE;

	private static final long RETRY_PAUSE = TimeUnit.MILLISECONDS.toNanos(10);

	private final LockScheduler scheduler;

	private final LongSupplier task;

	/** The time of the next run. It comes no later. */
	private volatile long next = NEVER;

	private @Nullable Future<?> alarm;

	private volatile boolean closed;

	/**
	 * Create a timer.
	 * @param task does what is due, and returns the time of its next run
	 */
	LockTimer(LockScheduler scheduler, LongSupplier task) {
		this.scheduler = scheduler;
		this.task = task;
	}

	/** Run the task at a time or earlier. */
	void wakeBy(long time) {
		if (time < this.next) {
			advanceAlarm(time);
		}
	}

	private synchronized void advanceAlarm(long time) {
		if (time < this.next && !this.closed) {
			cancelAlarm();
			this.alarm = this.scheduler.schedule(time - this.scheduler.now(), FullHeap.outlasting(this::run));
			this.next = time;
		}
	}

	private synchronized void cancelAlarm() {
		this.next = NEVER;
		if (this.alarm != null) {
			this.alarm.cancel(false);
		}
	}

	private void run() {
		if (this.closed) {
			return;
		}
		cancelAlarm();
		long time;
		try {
			time = this.task.getAsLong();
		}
		catch (RuntimeException | Error ex) {
			logger.warn("The locks that are held could not be checked. The check is repeated", ex);
			time = this.scheduler.now() + RETRY_PAUSE;
		}
		wakeBy(time);
	}

	boolean isClosed() {
		return this.closed;
	}

	/** Run the task no more. */
	@Override
	public void close() {
		this.closed = true;
		cancelAlarm();
	}

}
