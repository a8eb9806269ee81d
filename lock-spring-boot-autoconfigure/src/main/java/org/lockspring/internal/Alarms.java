package org.lockspring.internal;

import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Runs short tasks at their time, on a thread that ends when none is left. Unlike a
 * {@code ScheduledThreadPoolExecutor}, it has no lock. A virtual thread that queues for
 * one may not get a carrier again for long, and the timer would wait behind it.
 */
final class Alarms {

	private static final Log logger = LogFactory.getLog(Alarms.class);

	private final long origin = System.nanoTime();

	private final DaemonThreads threads;

	private final long idleTime;

	private final AtomicLong numbers = new AtomicLong();

	private final ConcurrentNavigableMap<Slot, Runnable> pending = new ConcurrentSkipListMap<>(
			Comparator.comparingLong(Slot::time).thenComparingLong(Slot::number));

	private final AtomicReference<@Nullable Thread> thread = new AtomicReference<>();

	/** The thread sees a later alarm in time without being woken. */
	private volatile long nextLook = Long.MAX_VALUE;

	Alarms(DaemonThreads threads, Duration idleTime) {
		this.threads = threads;
		this.idleTime = idleTime.toNanos();
	}

	/** Run a task after a delay in nanoseconds, unless it is cancelled. */
	Future<?> set(long delay, Runnable task) {
		Slot slot = new Slot(now() + Math.min(delay, Long.MAX_VALUE / 2), this.numbers.incrementAndGet());
		FutureTask<Boolean> alarm = new FutureTask<>(FullHeap.outlasting(task), true) {

			@Override
			protected void done() {
				Alarms.this.pending.remove(slot);
			}

		};
		this.pending.put(slot, alarm);
		Thread running = this.thread.get();
		if (running == null) {
			start();
		}
		else if (slot.time() < this.nextLook) {
			LockSupport.unpark(running);
		}
		return alarm;
	}

	private void start() {
		Thread created = this.threads.newThread(this::run);
		if (this.thread.compareAndSet(null, created)) {
			try {
				created.start();
			}
			catch (OutOfMemoryError ex) {
				this.thread.set(null);
				logger.warn("The timer of the locks cannot start. Until a later call starts it, no lock is renewed",
						ex);
			}
		}
	}

	private void run() {
		try {
			FullHeap.outlasting(this::ringUntilIdle).run();
		}
		finally {
			this.thread.set(null);
			// Whoever has set an alarm just now has relied on this thread
			if (!this.pending.isEmpty()) {
				start();
			}
		}
	}

	private void ringUntilIdle() {
		long end = now() + this.idleTime;
		while (true) {
			this.nextLook = Long.MAX_VALUE;
			boolean dismissed = Thread.interrupted();
			Map.Entry<Slot, Runnable> first = this.pending.firstEntry();
			long now = now();
			if (first == null && (dismissed || now >= end)) {
				return;
			}
			end = (first != null) ? now + this.idleTime : end;
			if (first != null && first.getKey().time() <= now) {
				this.pending.remove(first.getKey());
				first.getValue().run();
			}
			else {
				long next = (first != null) ? Math.min(first.getKey().time(), end) : end;
				this.nextLook = next;
				LockSupport.parkNanos(this, next - now);
			}
		}
	}

	private long now() {
		return System.nanoTime() - this.origin;
	}

	/**
	 * End the thread and wait for that, unless an alarm is set. Return whether none is.
	 */
	boolean endIfIdle(Duration timeout) {
		if (!this.pending.isEmpty()) {
			return false;
		}
		Thread running = this.thread.get();
		if (running != null) {
			running.interrupt();
		}
		this.threads.awaitEnd(timeout);
		return true;
	}

	private record Slot(long time, long number) {
	}

}
