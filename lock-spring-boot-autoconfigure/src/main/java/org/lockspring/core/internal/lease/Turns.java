package org.lockspring.core.internal.lease;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.core.internal.hook.PendingChecks;

/**
 * The threads that work under one lease. A task that has received the lease and requests
 * the same lock itself expects to be alone, so it waits for its turn.
 * <p>
 * It cannot simply wait until the others have left, because one of them may be waiting
 * for the task. If that thread keeps waiting for a future, the task therefore goes on,
 * and {@link FutureWait} verifies it afterwards.
 */
public final class Turns {

	/** A thread that is idle for this long may be waiting for a task. */
	private static final long PATIENCE = Duration.ofSeconds(1).toNanos();

	private static final long POLL_INTERVAL = Duration.ofMillis(2).toNanos();

	private final List<Presence> present = new ArrayList<>(2);

	/** When a task last got its turn in time. */
	private long lastTurn = System.nanoTime();

	/**
	 * Note that the calling thread works under the lease.
	 * @param locked whether it has requested the lock, unlike a task that has only
	 * received the lease
	 */
	public synchronized Presence enter(boolean locked) {
		Presence presence = new Presence(locked);
		this.present.add(presence);
		return presence;
	}

	private synchronized void leave(Presence presence) {
		this.present.remove(presence);
		presence.unverified.forEach(presence.checks::remove);
		presence.awaitedBy.forEach(FutureWait::taskEnded);
		if (!this.present.isEmpty()) {
			List<Presence> outer = this.present.stream().filter((each) -> each.thread.equals(presence.thread)).toList();
			if (outer.size() == 1) {
				outer.get(0).awaitedBy.forEach(FutureWait::sectionEnded);
			}
		}
	}

	/** Return how many sections, transactions and turns the calling thread has. */
	public synchronized long ofThisThread() {
		return this.present.stream().filter((each) -> each.locked && each.isOfThisThread()).count();
	}

	/**
	 * Wait for the turn of the calling task, which keeps it until it ends.
	 * @param waitTime how long to wait for a thread that is working
	 * @return what the other threads were doing; {@code null} if the caller is no task,
	 * or already has its turn
	 */
	public @Nullable Others await(TaskRequest request, Duration waitTime) throws InterruptedException {
		Presence task = waitingTask();
		if (task == null) {
			return null;
		}
		long limit = Math.max(waitTime.toNanos(), PATIENCE);
		long asked = System.nanoTime();
		Others others = tryTake(task, request, asked, limit);
		while (others == Others.WORKING) {
			TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL);
			others = tryTake(task, request, asked, limit);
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

	private synchronized Others tryTake(Presence task, TaskRequest request, long asked, long limit) {
		long now = System.nanoTime();
		boolean late = Math.min(now - asked, now - this.lastTurn) >= limit;
		List<Presence> holders = this.present.stream().filter((each) -> each.locked).toList();
		Others others = holders.stream()
			.map((each) -> each.observe(request, now, now - asked, late))
			.max(Comparator.naturalOrder())
			.orElse(Others.GONE);
		task.locked = others != Others.WORKING;
		if (others == Others.AWAITING) {
			task.awaitedBy = holders.stream().map((each) -> each.grantTurn(request)).toList();
		}
		if (others == Others.AWAITING || others == Others.GONE) {
			this.lastTurn = now;
		}
		return others;
	}

	/** What the other threads with the lock do, the least worrying first. */
	public enum Others {

		GONE,

		/** They wait for a future, which may be the task's. */
		AWAITING,

		/** They have not left in time. */
		OVERDUE,

		WORKING

	}

	/** One critical section, transaction or task. */
	public final class Presence implements CurrentLock.Scope {

		private final Thread thread = Thread.currentThread();

		private boolean locked;

		private @Nullable Long idleSince;

		private @Nullable Object blocker;

		private @Nullable FutureWait wait;

		private final Queue<Runnable> checks = PendingChecks.ofThisThread();

		/** Its part of the thread's checks, which must not outlast it. */
		private final List<FutureWait> unverified = new ArrayList<>(0);

		/** For a task: the waits during which it has taken its turn. */
		private List<FutureWait> awaitedBy = List.of();

		private Presence(boolean locked) {
			this.locked = locked;
		}

		private boolean isOfThisThread() {
			return this.thread.equals(Thread.currentThread());
		}

		/**
		 * Look at the thread.
		 * @param waited how long the task has been watching it
		 * @param late whether the task's wait time has elapsed
		 */
		private Others observe(TaskRequest request, long now, long waited, boolean late) {
			Thread.State state = this.thread.getState();
			boolean idle = state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
			Object current = LockSupport.getBlocker(this.thread);
			if (this.idleSince == null || !idle || !Objects.equals(current, this.blocker)) {
				this.idleSince = now;
				this.blocker = idle ? current : null;
				// The blocker of a CompletableFuture is a Future too
				this.wait = (idle && current instanceof Future<?> future) ? new FutureWait(this.thread, future, request)
						: null;
			}
			long idleFor = now - this.idleSince;
			if (this.wait == null) {
				return (late || Math.min(idleFor, waited) >= PATIENCE) ? Others.OVERDUE : Others.WORKING;
			}
			return (!this.wait.isOver() && (late || idleFor >= PATIENCE || this.wait.isKnown())) ? Others.AWAITING
					: Others.WORKING;
		}

		private FutureWait grantTurn(TaskRequest request) {
			FutureWait current = Objects.requireNonNull(this.wait);
			current.turnTaken(request);
			if (!this.checks.contains(current)) {
				this.unverified.add(current);
				this.checks.add(current);
			}
			return current;
		}

		@Override
		public void close() {
			leave(this);
		}

	}

}
