package org.lockspring.internal;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The one timer of the library. Its thread only hands each task to another one, so no
 * task can delay the next. It ends when nothing is scheduled, and therefore needs no
 * owner. Whoever is closed must cancel its tasks.
 */
public final class LibraryTimer {

	/** How long a thread of the library stays without work. */
	static final long IDLE_SECONDS = 5;

	/** How long a close waits for threads that are still at work. */
	static final Duration CLOSE_TIME = Duration.ofMillis(500);

	private static final long RETRY_PAUSE = TimeUnit.MILLISECONDS.toNanos(10);

	private static final DaemonThreads taskThreads = new DaemonThreads("lock-task",
			LibraryTimer.class.getClassLoader());

	private static final Alarms alarms = new Alarms(
			new DaemonThreads("lock-timer", LibraryTimer.class.getClassLoader()), Duration.ofSeconds(IDLE_SECONDS));

	private static final ThreadPoolExecutor tasks = new ThreadPoolExecutor(0, Integer.MAX_VALUE, IDLE_SECONDS,
			TimeUnit.SECONDS, new SynchronousQueue<>(), taskThreads);

	private LibraryTimer() {
	}

	/**
	 * Run a task now, on a thread that it has to itself. If none can be started, the
	 * caller runs it, because deadlines must still pass.
	 */
	public static void execute(Runnable task) {
		try {
			tasks.execute(task);
		}
		catch (OutOfMemoryError ex) {
			task.run();
		}
	}

	/**
	 * Run a task later, on a thread that it has to itself.
	 * @param delay in nanoseconds
	 * @return cancels the task, unless it is due
	 */
	public static Future<?> schedule(long delay, Runnable task) {
		return schedule(delay, LibraryTimer::execute, task);
	}

	/** As {@link #schedule(long, Runnable)}, on the threads of the caller's choice. */
	public static Future<?> schedule(long delay, Executor executor, Runnable task) {
		return alarms.set(delay, () -> {
			try {
				executor.execute(task);
			}
			catch (OutOfMemoryError ex) {
				// No thread can be started at the moment
				var unused = schedule(RETRY_PAUSE, executor, task);
			}
		});
	}

	/** End the threads now, unless something is scheduled. */
	public static synchronized void endIfIdle() {
		if (alarms.endIfIdle(CLOSE_TIME)) {
			tasks.setKeepAliveTime(1, TimeUnit.NANOSECONDS);
			taskThreads.awaitEnd(CLOSE_TIME);
			tasks.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
		}
	}

}
