package org.lockspring.core.internal.section;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.internal.BulkRequests;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.LockEngine;
import org.lockspring.core.internal.queue.LockCoordinator;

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

	/** Return the full name of the lock; {@code null} if it has several permits. */
	@Nullable String name() {
		return (this.names.size() == 1) ? this.names.get(0) : null;
	}

	boolean hasTimeLeft() {
		return this.engine.scheduler().now() < this.deadline;
	}

	/**
	 * Ask for a permit. Several are first tried one after the other, so that a free one
	 * costs little, and then awaited all at once. When the store has refused one, a
	 * lookup tells which others are worth trying.
	 * @param waits whether to wait until the deadline if the lock is busy
	 * @param requests sends the requests to the store
	 * @param steps runs the steps of the section
	 * @param answered the step that receives the caller that was granted or refused
	 */
	void ask(boolean waits, Executor requests, Executor steps, Consumer<Waiter> answered) {
		announce();
		this.attempt = new Attempt(waits, requests, steps, answered);
		this.attempt.begin();
	}

	/** Use the answer that a batch has obtained, in place of {@link #ask}. */
	void accept(Waiter answer) {
		this.lease = answer.lease();
		announce();
	}

	private void announce() {
		if (!this.announced) {
			this.announced = true;
			this.observer.accept(LeaseEvent.WAITING);
		}
	}

	/** Return the granted lease, which this object still has to release. */
	HeldLease peek() {
		return Objects.requireNonNull(this.lease);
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

		/** How many candidates have been tried without waiting. */
		private int tried;

		/** The permits to try, without those that the lookup has found taken. */
		private List<String> candidates = PendingLock.this.names;

		/** Whether the latest try needed the store's answer. */
		private boolean askedStore;

		private boolean lookedUp;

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
			String name = this.candidates.get(this.tried++);
			this.askedStore = this.tried < this.candidates.size() && !PendingLock.this.engine.coordinator().knows(name);
			enter(name, 0);
		}

		/** Return the permits that are left to try. */
		private List<String> untried() {
			return this.candidates.subList(this.tried, this.candidates.size());
		}

		private void lookUp(Waiter refused) {
			this.lookedUp = true;
			LockCoordinator coordinator = PendingLock.this.engine.coordinator();
			List<String> unknown = untried().stream().filter((name) -> !coordinator.knows(name)).toList();
			LockBackend backend = coordinator.backends().require(PendingLock.this.request.mode());
			if (!(backend instanceof BulkRequests store) || !store.isWorthLookingUp(unknown)) {
				goOn(refused);
				return;
			}
			// After a failure, the next try finds out what is wrong
			var unused = LockCoordinator.call(() -> store.held(unknown))
				.exceptionally((ex) -> Set.of())
				.thenAccept((held) -> this.steps.execute(() -> skip(held, refused)));
		}

		private void skip(Set<String> held, Waiter refused) {
			if (equals(PendingLock.this.attempt)) {
				this.candidates = untried().stream().filter((name) -> !held.contains(name)).toList();
				this.tried = 0;
				goOn(refused);
			}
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
			else if (!this.waiting && waiter.isBusy() && this.askedStore && !this.lookedUp) {
				lookUp(waiter);
			}
			else {
				goOn(waiter);
			}
		}

		private void goOn(Waiter refused) {
			if (!this.waiting && refused.isBusy() && this.tried < this.candidates.size()) {
				tryNext();
			}
			else if (!this.waiting && this.waits && hasTimeLeft()) {
				awaitAll();
			}
			else if (this.waiters.isEmpty()) {
				end(refused);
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
