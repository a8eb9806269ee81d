package org.lockspring.core.internal.section;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A thread that waits for its locks, and runs its tasks meanwhile.
 * <p>
 * The thread parks itself, because threads that pass a lock to each other wake up half as
 * often from a blocking queue.
 */
public final class BlockedCaller extends SectionCaller {

	private final Thread thread = Thread.currentThread();

	@Override
	void wake() {
		// The thread itself polls again before it parks
		if (this.thread != Thread.currentThread()) {
			LockSupport.unpark(this.thread);
		}
	}

	/**
	 * Run the tasks until one of them has finished the work.
	 * @param cancel called if the thread is interrupted, before the remaining tasks run
	 * @throws InterruptedException if the thread is interrupted while it waits
	 */
	public void await(BooleanSupplier done, Runnable cancel) throws InterruptedException {
		CommonPoolWait pooled = CommonPoolWait.ofCurrentThread(this);
		try {
			runTasks();
			while (!done.getAsBoolean()) {
				if (pooled != null) {
					pooled.park();
				}
				else {
					LockSupport.park(this);
				}
				if (Thread.interrupted()) {
					cancel.run();
					throw new InterruptedException();
				}
				runTasks();
			}
		}
		finally {
			leave();
		}
	}

}
