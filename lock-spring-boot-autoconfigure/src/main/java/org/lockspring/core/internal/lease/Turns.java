package org.lockspring.core.internal.lease;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.core.internal.queue.LockScheduler;

/**
 * The users of one lease. A task that has received the lease and requests the same lock
 * itself expects to be alone, so it waits until all that have requested the lock have
 * left.
 */
public final class Turns {

	private final List<Presence> present = new ArrayList<>(2);

	/** Wakes the tasks that wait; {@code null} if there are none. */
	private @Nullable CountDownLatch change;

	/** When a task last got its turn. */
	private long lastTurn = Long.MIN_VALUE;

	/**
	 * Note that the calling thread works under the lease.
	 * @param locked whether it has requested the lock, unlike a task that has only
	 * received the lease
	 */
	public CurrentLock.Scope enter(boolean locked) {
		return add(new Presence(Thread.currentThread(), locked));
	}

	/** Note a call or a handle that holds the lock, on whichever threads it works. */
	public CurrentLock.Scope hold() {
		return add(new Presence(null, true));
	}

	private synchronized Presence add(Presence presence) {
		this.present.add(presence);
		return presence;
	}

	private synchronized void leave(Presence presence) {
		this.present.remove(presence);
		if (this.change != null && isFree()) {
			wake();
		}
	}

	private synchronized void wake() {
		if (this.change != null) {
			this.change.countDown();
			this.change = null;
		}
	}

	private boolean isFree() {
		return this.present.stream().noneMatch((each) -> each.locked);
	}

	/** Return how many sections, transactions and turns the calling thread has. */
	public synchronized long ofThisThread() {
		return this.present.stream().filter((each) -> each.locked && each.isOfThisThread()).count();
	}

	/** Return whether the calling thread runs a task that has received the lease. */
	public synchronized boolean isTask() {
		return this.present.stream().anyMatch((each) -> each.task && each.isOfThisThread());
	}

	/**
	 * Wait for the turn of the calling task, which keeps it until it ends.
	 * @param limit begins anew with each turn, so that the number of tasks does not
	 * matter
	 * @return whether the task has its turn
	 */
	public boolean await(Duration limit, LockScheduler scheduler) throws InterruptedException {
		long asked = scheduler.now();
		while (true) {
			CountDownLatch next;
			long remaining;
			synchronized (this) {
				long now = scheduler.now();
				if (isFree()) {
					this.present.stream().filter(Presence::isOfThisThread).forEach((task) -> task.locked = true);
					this.lastTurn = now;
					return true;
				}
				remaining = limit.toNanos() - (now - Math.max(asked, this.lastTurn));
				if (remaining <= 0) {
					return false;
				}
				next = (this.change != null) ? this.change : new CountDownLatch(1);
				this.change = next;
			}
			Future<?> alarm = scheduler.schedule(remaining, this::wake);
			try {
				next.await();
			}
			finally {
				alarm.cancel(false);
			}
		}
	}

	/** One critical section, handle, transaction or task. */
	private final class Presence implements CurrentLock.Scope {

		private final @Nullable Thread thread;

		private final boolean task;

		private boolean locked;

		Presence(@Nullable Thread thread, boolean locked) {
			this.thread = thread;
			this.task = !locked;
			this.locked = locked;
		}

		boolean isOfThisThread() {
			return Thread.currentThread().equals(this.thread);
		}

		@Override
		public void close() {
			leave(this);
		}

	}

}
