package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.LockSupport;

import org.jspecify.annotations.Nullable;

/**
 * The wait of a caller on a thread of the JVM's common pool, which may replace that
 * thread meanwhile. Lettuce logs in on this pool, so callers that occupy all of it would
 * wait for a connection that they themselves hold up.
 */
final class CommonPoolWait implements ForkJoinPool.ManagedBlocker {

	/**
	 * How long a caller keeps its place in the pool. Without this delay, all the queued
	 * tasks that want the same lock would start their wait times together.
	 */
	static final Duration GRACE = Duration.ofMillis(250);

	private final SectionCaller caller;

	private final long start = System.nanoTime();

	private CommonPoolWait(SectionCaller caller) {
		this.caller = caller;
	}

	/** Return {@code null} if the current thread does not belong to the common pool. */
	static @Nullable CommonPoolWait ofCurrentThread(SectionCaller caller) {
		return (Thread.currentThread() instanceof ForkJoinWorkerThread worker
				&& worker.getPool().equals(ForkJoinPool.commonPool())) ? new CommonPoolWait(caller) : null;
	}

	/** Park as {@link LockSupport#park()} does, which may also return for no reason. */
	void park() {
		long left = GRACE.toNanos() - (System.nanoTime() - this.start);
		if (left > 0) {
			LockSupport.parkNanos(this.caller, left);
			return;
		}
		try {
			ForkJoinPool.managedBlock(this);
		}
		catch (RejectedExecutionException poolMayNotGrow) {
			block();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	@Override
	public boolean isReleasable() {
		return this.caller.hasTasks();
	}

	@Override
	public boolean block() {
		// Starting a thread may have used up the permit of a wake-up
		if (!isReleasable()) {
			LockSupport.park(this.caller);
		}
		return true;
	}

}
