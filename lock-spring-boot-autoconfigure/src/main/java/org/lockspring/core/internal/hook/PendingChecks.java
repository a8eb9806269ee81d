package org.lockspring.core.internal.hook;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Checks that other threads leave for a lock holder. It runs them before its next commit,
 * or at the end of its critical section.
 */
public final class PendingChecks {

	private static final ThreadLocal<Queue<Runnable>> checks = ThreadLocal.withInitial(ConcurrentLinkedQueue::new);

	private PendingChecks() {
	}

	/** Return the checks of the calling thread, which any thread may change. */
	public static Queue<Runnable> ofThisThread() {
		return checks.get();
	}

	/**
	 * Run the checks of the calling thread. An exception means that it must not commit.
	 */
	public static void run() {
		Queue<Runnable> own = checks.get();
		for (Runnable check = own.poll(); check != null; check = own.poll()) {
			check.run();
		}
	}

}
