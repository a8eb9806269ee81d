package org.lockspring.jdbc.internal.transaction;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Lets one caller of this process wait in the database for each row. The others wait
 * here, in their order of arrival and without a connection, so that one busy lock cannot
 * use up the pool. A place grants nothing: only the database decides who holds a lock.
 */
final class RowQueues {

	private final Map<String, Queue> queues = new ConcurrentHashMap<>();

	/** Return whether a caller waits for a row, or is about to lock it. */
	boolean isWanted(String name) {
		return this.queues.containsKey(name);
	}

	Ticket ticket() {
		return new Ticket();
	}

	private static final class Queue {

		private final Semaphore place = new Semaphore(1, true);

		/** Guarded by the map. */
		private int callers;

	}

	/** The place of one caller. It has one at most, so places cannot deadlock. */
	final class Ticket {

		private @Nullable String name;

		private boolean queued;

		/** Wait for the place of a row, or until the time has elapsed. */
		void enter(String name, Duration wait) throws InterruptedException {
			if (name.equals(this.name)) {
				return;
			}
			leave();
			Queue queue = RowQueues.this.queues.compute(name, (key, present) -> {
				Queue joined = (present != null) ? present : new Queue();
				this.queued = joined.callers++ > 0;
				return joined;
			});
			try {
				// The first caller does not wait, so an interrupt does not matter to it
				if ((!this.queued && queue.place.tryAcquire())
						|| queue.place.tryAcquire(wait.toNanos(), TimeUnit.NANOSECONDS)) {
					this.name = name;
				}
			}
			finally {
				if (this.name == null) {
					forget(name);
				}
			}
		}

		boolean hasPlace() {
			return this.name != null;
		}

		/** Return whether a caller before this one has probably just locked a row. */
		boolean follows(String name) {
			return this.queued && name.equals(this.name);
		}

		void leave() {
			String left = this.name;
			if (left != null) {
				this.name = null;
				Objects.requireNonNull(RowQueues.this.queues.get(left)).place.release();
				forget(left);
			}
		}

		private void forget(String name) {
			RowQueues.this.queues.computeIfPresent(name, (key, queue) -> (--queue.callers > 0) ? queue : null);
		}

	}

}
