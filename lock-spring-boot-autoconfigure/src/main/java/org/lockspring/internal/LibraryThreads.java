package org.lockspring.internal;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * The threads of one part of the library, and its tasks on the {@link LibraryTimer}. Idle
 * threads end by themselves, so closing is optional.
 */
public final class LibraryThreads implements Executor, AutoCloseable {

	private static final Log logger = LogFactory.getLog(LibraryThreads.class);

	private static final Duration ABORT_TIME = Duration.ofSeconds(1);

	private final DaemonThreads threads;

	private final ThreadPoolExecutor pool;

	private final Map<Object, Future<?>> scheduled = new ConcurrentHashMap<>();

	private volatile boolean closed;

	private LibraryThreads(String name, int core, int max, BlockingQueue<Runnable> queue) {
		// That of a later request could keep a web application's class loader alive
		this.threads = new DaemonThreads(name, Thread.currentThread().getContextClassLoader());
		this.pool = new ThreadPoolExecutor(core, max, LibraryTimer.IDLE_SECONDS, TimeUnit.SECONDS, queue, this.threads,
				new ThreadPoolExecutor.DiscardPolicy());
		this.pool.allowCoreThreadTimeOut(true);
	}

	/** Create a pool in which no task waits for another. */
	public static LibraryThreads unbounded(String name) {
		return new LibraryThreads(name, 0, Integer.MAX_VALUE, new SynchronousQueue<>());
	}

	/** Create a pool whose further tasks wait in a queue. */
	public static LibraryThreads atMost(int size, String name) {
		return new LibraryThreads(name, size, size, new LinkedBlockingQueue<>());
	}

	@Override
	public void execute(Runnable task) {
		this.pool.execute(task);
	}

	/** Run a task later, unless this object is closed before. */
	public void schedule(Duration delay, Runnable task) {
		Object id = new Object();
		// The task cannot remove its alarm before that is in the map
		Future<?> alarm = this.scheduled.computeIfAbsent(id,
				(key) -> LibraryTimer.schedule(TimeUnit.NANOSECONDS.convert(delay), this, () -> run(id, task)));
		if (this.closed) {
			alarm.cancel(false);
			this.scheduled.remove(id);
		}
	}

	private void run(Object id, Runnable task) {
		try {
			if (this.scheduled.remove(id) != null && !this.closed) {
				task.run();
			}
		}
		catch (RuntimeException ex) {
			logger.debug("A background task has failed", ex);
		}
	}

	public boolean isClosed() {
		return this.closed;
	}

	/** As {@link #close()}, but interrupt the running tasks, and discard all others. */
	public void abort() {
		this.pool.shutdownNow();
		close(ABORT_TIME);
	}

	/**
	 * Cancel the scheduled tasks, and wait briefly for the threads to end. Others still
	 * run, also later ones: a critical section that outlives the close must release its
	 * lock.
	 */
	@Override
	public void close() {
		close(LibraryTimer.CLOSE_TIME);
	}

	private void close(Duration timeout) {
		this.closed = true;
		this.scheduled.values().forEach((alarm) -> alarm.cancel(false));
		this.pool.setKeepAliveTime(1, TimeUnit.NANOSECONDS);
		this.threads.awaitEnd(timeout);
		LibraryTimer.endIfIdle();
	}

}
