package org.lockspring.core.internal.queue;

import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.internal.LibraryThreads;
import org.lockspring.internal.LibraryTimer;

/** The clock of the JVM, and real threads. */
public final class SystemScheduler implements LockScheduler {

	private static final Log logger = LogFactory.getLog(SystemScheduler.class);

	private final LongSupplier nanoTime;

	private final long start;

	/**
	 * Not bounded: callers that want to release a lock must not queue behind callers that
	 * want to acquire it.
	 */
	private final LibraryThreads pool = LibraryThreads.unbounded("lock-wait");

	/** Bounded, because a slow observer would get a thread for each lease. */
	private final LibraryThreads observers = LibraryThreads.atMost(1, "lock-observers");

	public SystemScheduler() {
		this(System::nanoTime);
	}

	public SystemScheduler(LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
		this.start = nanoTime.getAsLong();
	}

	@Override
	public long now() {
		return this.nanoTime.getAsLong() - this.start;
	}

	@Override
	public void execute(Runnable task) {
		execute(this.pool, task);
	}

	@Override
	public void report(Runnable task) {
		execute(this.observers, task);
	}

	private static void execute(Executor threads, Runnable task) {
		try {
			threads.execute(task);
		}
		catch (RuntimeException | Error ex) {
			// A caller or a lock would wait for a dropped task forever
			logger.debug("No thread can be started for the locks", ex);
			task.run();
		}
	}

	@Override
	public Future<?> schedule(long delay, Runnable task) {
		return LibraryTimer.schedule(delay, this, task);
	}

	@Override
	public double random() {
		return ThreadLocalRandom.current().nextDouble();
	}

	/** Critical sections that outlive the close still get threads for their releases. */
	@Override
	public void close() {
		this.pool.close();
		this.observers.close();
	}

}
