package org.lockspring.internal.base.thread;

import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Creates threads that take nothing from the caller that happens to start them. They are
 * never virtual, because a virtual thread waits for as long as others compute.
 */
final class DaemonThreads implements ThreadFactory {

	private final String name;

	private final @Nullable ClassLoader classLoader;

	private final Set<Thread> created = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

	DaemonThreads(String name, @Nullable ClassLoader classLoader) {
		this.name = name;
		this.classLoader = classLoader;
	}

	@Override
	public Thread newThread(Runnable worker) {
		Thread thread = new Thread(null, worker, this.name, 0, false);
		thread.setDaemon(true);
		thread.setContextClassLoader(this.classLoader);
		this.created.add(thread);
		return thread;
	}

	/**
	 * Wait until the threads have ended. A servlet container looks for them right after
	 * the application has stopped, and a terminated pool may still have some.
	 */
	void awaitEnd(Duration timeout) {
		long deadline = System.nanoTime() + timeout.toNanos();
		try {
			for (Thread thread : this.created.toArray(new Thread[0])) {
				if (!thread.equals(Thread.currentThread())) {
					TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
				}
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
