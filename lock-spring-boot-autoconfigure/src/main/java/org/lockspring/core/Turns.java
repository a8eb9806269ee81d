package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;

/**
 * The threads that work under one lease. A task that has received the lease and requests
 * the same lock itself expects to be alone, so it waits for its turn.
 * <p>
 * It cannot simply wait until the others have left, because one of them may be waiting
 * for the task. Whether it does can only be guessed from its thread.
 */
final class Turns {

	/** A thread that blocks on one future for this long probably waits for a task. */
	private static final long AWAITING = Duration.ofMillis(50).toNanos();

	/** A thread that is idle for this long may be waiting for a task in another way. */
	private static final long PATIENCE = Duration.ofSeconds(1).toNanos();

	private static final long POLL_INTERVAL = Duration.ofMillis(2).toNanos();

	private final List<Presence> present = new ArrayList<>(2);

	/**
	 * Note that the calling thread works under the lease.
	 * @param locked whether it has requested the lock, unlike a task that has only
	 * received the lease
	 */
	synchronized Presence enter(boolean locked) {
		Presence presence = new Presence(locked);
		this.present.add(presence);
		return presence;
	}

	private synchronized void leave(Presence presence) {
		this.present.remove(presence);
	}

	/** Return how many sections, transactions and turns the calling thread has. */
	synchronized long ofThisThread() {
		return this.present.stream().filter((each) -> each.locked && each.isOfThisThread()).count();
	}

	/**
	 * Wait for the turn of the calling task, which keeps it until it ends.
	 * @param waitTime how long to wait for a thread that is working
	 * @return what the other threads were doing; {@code null} if the caller is no task,
	 * or already has its turn
	 */
	@Nullable Others await(Duration waitTime) throws InterruptedException {
		Presence task = waitingTask();
		if (task == null) {
			return null;
		}
		long limit = Math.max(waitTime.toNanos(), PATIENCE);
		Others others = tryTake(task, limit);
		while (others == Others.WORKING) {
			TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL);
			others = tryTake(task, limit);
		}
		return others;
	}

	private synchronized @Nullable Presence waitingTask() {
		Presence task = null;
		for (Presence each : this.present) {
			if (each.isOfThisThread()) {
				if (each.locked) {
					return null;
				}
				task = each;
			}
		}
		return task;
	}

	private synchronized Others tryTake(Presence task, long limit) {
		Others others = this.present.stream()
			.filter((each) -> each.locked)
			.map((each) -> each.observe(System.nanoTime(), limit))
			.max(Comparator.naturalOrder())
			.orElse(Others.GONE);
		task.locked = others != Others.WORKING;
		return others;
	}

	/** What the other threads with the lock do, the least worrying first. */
	enum Others {

		GONE,

		/** They wait for a future. */
		AWAITING,

		/** They have not left in time. */
		OVERDUE,

		WORKING

	}

	/** One critical section, transaction or task. */
	final class Presence implements CurrentLock.Scope {

		private final Thread thread = Thread.currentThread();

		private boolean locked;

		private @Nullable Long observedSince;

		private long idleSince;

		private @Nullable Object blocker;

		private boolean hasAwaited;

		private Presence(boolean locked) {
			this.locked = locked;
		}

		private boolean isOfThisThread() {
			return this.thread.equals(Thread.currentThread());
		}

		private Others observe(long now, long limit) {
			Thread.State state = this.thread.getState();
			boolean idle = state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
			Object current = LockSupport.getBlocker(this.thread);
			if (this.observedSince == null || !idle || !Objects.equals(current, this.blocker)) {
				this.idleSince = now;
			}
			this.observedSince = Objects.requireNonNullElse(this.observedSince, now);
			this.blocker = current;
			// The blocker of a CompletableFuture is a Future too
			if (current instanceof Future && (this.hasAwaited || now - this.idleSince >= AWAITING)) {
				this.hasAwaited = true;
				return Others.AWAITING;
			}
			return (now - this.idleSince >= PATIENCE || now - this.observedSince >= limit) ? Others.OVERDUE
					: Others.WORKING;
		}

		@Override
		public void close() {
			leave(this);
		}

	}

}
