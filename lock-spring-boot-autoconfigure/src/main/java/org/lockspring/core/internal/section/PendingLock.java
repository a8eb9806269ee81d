package org.lockspring.core.internal.section;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.LockEngine;

/**
 * One key of a {@link PendingSection}. Each of its permits is a lock of its own, with the
 * guarantees of a single lock on every store, and any one of them serves the call.
 * Observers see one caller, however often it asks.
 * <p>
 * Only the steps of the section use this object, one at a time.
 */
final class PendingLock {

	private final LockEngine engine;

	private final LockRequest request;

	private final long deadline;

	private final Consumer<LeaseEvent> observer;

	/** The full names of the permits. Callers begin at different ones. */
	private final List<String> names;

	/** Whether the observer knows that the caller waits, and not yet how that ended. */
	private boolean announced;

	private @Nullable Attempt attempt;

	private @Nullable HeldLease lease;

	/**
	 * Create a lock that has not been asked for.
	 * @param request a complete request
	 * @param since when its wait time began
	 */
	PendingLock(LockEngine engine, LockRequest request, long since, Consumer<LeaseEvent> observer) {
		this.engine = engine;
		this.request = request;
		this.deadline = since + Objects.requireNonNull(request.waitTime()).toNanos();
		this.observer = observer;
		this.names = engine.coordinator().names(request);
		if (this.names.size() > 1) {
			Collections.rotate(this.names, (int) (engine.scheduler().random() * this.names.size()));
		}
	}

	LockRequest request() {
		return this.request;
	}

	boolean hasTimeLeft() {
		return this.engine.scheduler().now() < this.deadline;
	}

	/**
	 * Ask for a permit. Several are first tried one after the other, so that a free one
	 * costs little, and then awaited all at once.
	 * @param waits whether to wait until the deadline if the lock is busy
	 * @param requests sends the requests to the store
	 * @param steps runs the steps of the section
	 * @param answered the step that receives the caller that was granted or refused
	 */
	void ask(boolean waits, Executor requests, Executor steps, Consumer<Waiter> answered) {
		if (!this.announced) {
			this.announced = true;
			this.observer.accept(LeaseEvent.WAITING);
		}
		this.attempt = new Attempt(waits, requests, steps, answered);
		this.attempt.begin();
	}

	/** Hand the granted lease to its observer and to the caller. */
	HeldLease take() {
		HeldLease granted = Objects.requireNonNull(this.lease);
		this.lease = null;
		this.announced = false;
		granted.observe(this.observer);
		return granted;
	}

	/**
	 * Release the lock for now, to ask for it again later.
	 * @return completes when the caller can go on
	 */
	CompletableFuture<?> giveBack() {
		HeldLease granted = this.lease;
		this.lease = null;
		return (granted != null) ? granted.leaveNow() : CompletableFuture.allOf();
	}

	/**
	 * Stop waiting for the lock, or release it unused.
	 * @param outcome why the call does not get its locks
	 * @return completes when the caller can go on
	 */
	CompletableFuture<?> giveUp(LeaseEvent outcome) {
		if (this.attempt != null) {
			this.attempt.end(null);
		}
		if (this.lease != null) {
			return take().leaveNow();
		}
		if (this.announced) {
			this.announced = false;
			this.observer.accept(outcome);
		}
		return CompletableFuture.allOf();
	}

	/** The callers that one {@link #ask} puts into queues. */
	private final class Attempt {

		private final boolean waits;

		private final Executor requests;

		private final Executor steps;

		private final Consumer<Waiter> answered;

		private final List<Waiter> waiters = new ArrayList<>(1);

		/** How many permits have been tried without waiting. */
		private int tried;

		private boolean waiting;

		Attempt(boolean waits, Executor requests, Executor steps, Consumer<Waiter> answered) {
			this.waits = waits;
			this.requests = requests;
			this.steps = steps;
			this.answered = answered;
		}

		void begin() {
			if (this.waits && PendingLock.this.names.size() == 1) {
				awaitAll();
			}
			else {
				tryNext();
			}
		}

		private void tryNext() {
			enter(PendingLock.this.names.get(this.tried++), 0);
		}

		private void awaitAll() {
			this.waiting = true;
			PendingLock.this.names.forEach((name) -> enter(name, PendingLock.this.deadline));
		}

		private void enter(String name, long until) {
			PendingLock lock = PendingLock.this;
			Waiter waiter = new Waiter(lock.engine, lock.request, name, until, this.requests,
					(answer) -> this.steps.execute(() -> received(answer)));
			this.waiters.add(waiter);
			lock.engine.coordinator().enter(waiter);
		}

		private void received(Waiter waiter) {
			if (!this.waiters.remove(waiter)) {
				return; // cancelled after its answer
			}
			if (waiter.lease() != null) {
				end(waiter);
			}
			else if (!this.waiting && waiter.isBusy() && this.tried < PendingLock.this.names.size()) {
				tryNext();
			}
			else if (!this.waiting && this.waits && hasTimeLeft()) {
				awaitAll();
			}
			else if (this.waiters.isEmpty()) {
				end(waiter);
			}
		}

		void end(@Nullable Waiter answer) {
			PendingLock.this.attempt = null;
			PendingLock.this.lease = (answer != null) ? answer.lease() : null;
			this.waiters.forEach(Waiter::cancel);
			this.waiters.clear();
			if (answer != null) {
				this.answered.accept(answer);
			}
		}

	}

}
