package org.lockspring.internal;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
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

	/** Without a lock, for which a starved virtual thread could queue ahead of others. */
	private final Queue<WeakReference<Thread>> created = new ConcurrentLinkedQueue<>();

	DaemonThreads(String name, @Nullable ClassLoader classLoader) {
		this.name = name;
		this.classLoader = classLoader;
	}

	@Override
	public Thread newThread(Runnable worker) {
		Thread thread = new Thread(null, worker, this.name, 0, false);
		thread.setDaemon(true);
		thread.setContextClassLoader(this.classLoader);
		this.created.removeIf((earlier) -> earlier.refersTo(null));
		this.created.add(new WeakReference<>(thread));
		return thread;
	}

	/**
	 * Wait until the threads have ended. A servlet container looks for them right after
	 * the application has stopped, and a terminated pool may still have some.
	 */
	void awaitEnd(Duration timeout) {
		long deadline = System.nanoTime() + timeout.toNanos();
		try {
			for (WeakReference<Thread> reference : List.copyOf(this.created)) {
				Thread thread = reference.get();
				if (thread != null && !thread.equals(Thread.currentThread())) {
					TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
				}
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
