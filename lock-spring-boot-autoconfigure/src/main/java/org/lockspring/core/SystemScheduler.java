package org.lockspring.core;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/** The clock of the JVM, and real threads. */
final class SystemScheduler implements LockScheduler {

	private static final Log logger = LogFactory.getLog(SystemScheduler.class);

	/** How long the close waits for threads that are still at work. */
	private static final long CLOSE_TIME = TimeUnit.MILLISECONDS.toNanos(500);

	private final long start = System.nanoTime();

	/** That of a request would keep the web application's class loader alive. */
	private final @Nullable ClassLoader classLoader = Thread.currentThread().getContextClassLoader();

	private final Set<Thread> threads = ConcurrentHashMap.newKeySet();

	/**
	 * Not bounded: callers that want to release a lock must not queue behind callers that
	 * want to acquire it. Threads end after 5 s without work.
	 */
	private final ThreadPoolExecutor pool = new ThreadPoolExecutor(0, Integer.MAX_VALUE, 5, TimeUnit.SECONDS,
			new SynchronousQueue<>(), this::createThread);

	/** Create a thread without the inheritable thread locals of the current caller. */
	private Thread createThread(Runnable worker) {
		Thread thread = new Thread(null, () -> {
			this.threads.add(Thread.currentThread());
			try {
				worker.run();
			}
			finally {
				this.threads.remove(Thread.currentThread());
			}
		}, "lock-wait", 0, false);
		thread.setDaemon(true);
		thread.setContextClassLoader(this.classLoader);
		return thread;
	}

	@Override
	public long now() {
		return System.nanoTime() - this.start;
	}

	@Override
	public void execute(Runnable task) {
		try {
			this.pool.execute(task);
		}
		catch (RuntimeException | Error ex) {
			// A caller or a lock would wait for a dropped task forever
			logger.debug("No thread can be started for the locks", ex);
			task.run();
		}
	}

	@Override
	public Future<?> schedule(long delay, Runnable task) {
		// Unlike a delayed executor, this leaves the queue of the JDK when it is
		// cancelled
		CompletableFuture<Boolean> due = new CompletableFuture<>();
		var unused = due.thenRun(() -> execute(task));
		return due.completeOnTimeout(true, delay, TimeUnit.NANOSECONDS);
	}

	@Override
	public double random() {
		return ThreadLocalRandom.current().nextDouble();
	}

	/** Critical sections that outlive the close still get threads for their releases. */
	@Override
	public void close() {
		this.pool.setKeepAliveTime(1, TimeUnit.NANOSECONDS);
		long deadline = now() + CLOSE_TIME;
		try {
			for (Thread thread : this.threads) {
				if (!thread.equals(Thread.currentThread())) {
					TimeUnit.NANOSECONDS.timedJoin(thread, deadline - now());
				}
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
