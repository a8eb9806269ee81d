package org.lockspring.internal;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Keeps the timers alive while the heap is full, since nothing would restart them. */
public final class FullHeap {

	private static final long PAUSE = Duration.ofMillis(100).toNanos();

	private FullHeap() {
	}

	/** Return a task that repeats another one for as long as that runs out of memory. */
	public static Runnable outlasting(Runnable task) {
		return () -> {
			while (true) {
				try {
					task.run();
					return;
				}
				catch (OutOfMemoryError ex) {
					// Even a log line would need memory
					LockSupport.parkNanos(PAUSE);
				}
			}
		};
	}

}
