package org.lockspring.core.internal.section;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.internal.BulkRequests;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.LockEngine;
import org.lockspring.core.internal.queue.LockCoordinator;

/**
 * The next locks of a call, which are tried together and without waiting. The call then
 * goes through the answers as if it had asked for one lock at a time, so observers never
 * see the locks behind one that is refused.
 * <p>
 * Only the steps of the section use this object, one at a time.
 */
final class LockBatch {

	/** The application's own requests may queue behind a batch. */
	private static final int MAX_SIZE = 250;

	/** The callers whose answers the call has not used. */
	private final Deque<Waiter> waiters = new ArrayDeque<>();

	private final AtomicInteger unanswered = new AtomicInteger();

	private final LockEngine engine;

	private final BulkRequests store;

	private LockBatch(LockEngine engine, BulkRequests store) {
		this.engine = engine;
		this.store = store;
	}

	/**
	 * Prepare a batch. It ends before the first lock that has to be asked for alone.
	 * @param locks the locks that the call still needs
	 * @param requests sends the requests that cannot be part of the batch
	 * @param answered notified of the last answer, on a thread that must not be blocked
	 * @return {@code null} if it would not save a round trip
	 */
	static @Nullable LockBatch of(LockEngine engine, List<PendingLock> locks, Executor requests, Runnable answered) {
		LockCoordinator coordinator = engine.coordinator();
		LockBackend backend = coordinator.backends().require(locks.get(0).request().mode());
		if (locks.size() < 2 || !(backend instanceof BulkRequests store)) {
			return null;
		}
		LockBatch batch = new LockBatch(engine, store);
		for (PendingLock lock : locks.subList(0, Math.min(locks.size(), MAX_SIZE))) {
			String name = lock.name();
			// A database needs several statements for each reader
			if (name == null || lock.request().shared()
					|| !backend.equals(coordinator.backends().get(lock.request().mode()))
					|| !store.acquiresTogether(name) || coordinator.knows(name)) {
				break;
			}
			batch.waiters.add(new Waiter(engine, lock.request(), name, 0, requests, (answer) -> {
				if (batch.unanswered.decrementAndGet() == 0) {
					answered.run();
				}
			}));
		}
		return (batch.waiters.size() > 1) ? batch : null;
	}

	void send() {
		this.unanswered.set(this.waiters.size());
		this.engine.coordinator().enterAll(this.store, List.copyOf(this.waiters));
	}

	/** Return the caller of the next lock, if the batch has another. */
	@Nullable Waiter next() {
		return this.waiters.poll();
	}

	/**
	 * Release the locks that the call has not used, and those that are granted later.
	 * @param awaited whether the caller can only go on when the store has answered
	 * @return a result for each lock that was granted
	 */
	List<CompletableFuture<?>> giveBack(boolean awaited) {
		List<CompletableFuture<?>> releases = new ArrayList<>();
		for (Waiter waiter = next(); waiter != null; waiter = next()) {
			HeldLease lease = waiter.lease();
			if (lease != null) {
				releases.add(lease.leaveNow(awaited));
			}
			else {
				waiter.cancel();
			}
		}
		return releases;
	}

}
