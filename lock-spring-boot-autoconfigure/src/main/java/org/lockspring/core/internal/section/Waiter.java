package org.lockspring.core.internal.section;

import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockHolder;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.LockEngine;
import org.lockspring.core.internal.queue.LockCoordinator;
import org.lockspring.core.internal.queue.LockStateMachine;
import org.lockspring.fencing.FencingToken;

/**
 * A caller in the queue of one {@link LockStateMachine}, until its one answer: a
 * {@link HeldLease} or a refusal.
 */
public final class Waiter implements LockCoordinator.Waiting {

	private final LockEngine engine;

	private final LockRequest request;

	private final String name;

	private final long since;

	private final long deadline;

	private final Executor requests;

	private final Consumer<Waiter> listener;

	private final String thread = Thread.currentThread().getName();

	private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

	/** Written by the state machine, before the state changes. */
	private @Nullable HeldLease lease;

	/**
	 * Set once, before the state changes: the state machine and a shutdown may both
	 * refuse.
	 */
	private final AtomicReference<@Nullable Refusal> refusal = new AtomicReference<>();

	/**
	 * Create a caller that is not in the queue yet.
	 * @param request a complete request
	 * @param name the full name of the lock
	 * @param deadline when to refuse the caller if the lock is busy
	 * @param requests sends the requests for the lock, which may block
	 * @param listener notified of the answer unless the wait is cancelled, on a thread
	 * that must not be blocked
	 */
	public Waiter(LockEngine engine, LockRequest request, String name, long deadline, Executor requests,
			Consumer<Waiter> listener) {
		this.engine = engine;
		this.request = request;
		this.name = name;
		this.since = engine.scheduler().now();
		this.deadline = deadline;
		this.requests = requests;
		this.listener = listener;
	}

	@Override
	public LockRequest request() {
		return this.request;
	}

	@Override
	public String name() {
		return this.name;
	}

	@Override
	public String thread() {
		return this.thread;
	}

	@Override
	public long since() {
		return this.since;
	}

	/** No timer would end the wait at a closed template. */
	@Override
	public long deadline() {
		return this.engine.coordinator().isClosed() ? 0 : this.deadline;
	}

	@Override
	public Executor requests() {
		return this.requests;
	}

	@Override
	public boolean isWaiting() {
		return this.state.get() == State.WAITING;
	}

	@Override
	public HeldLease hold(LockEntry entry, @Nullable FencingToken token, long now) {
		this.lease = new HeldLease(this.engine, this.request, this.name, entry, token, this.thread, now);
		return this.lease;
	}

	@Override
	public void grant() {
		if (this.state.compareAndSet(State.WAITING, State.GRANTED)) {
			this.listener.accept(this);
		}
		else {
			releaseUnused();
		}
	}

	@Override
	public void refuse(@Nullable Throwable failure, @Nullable LockHolder holder) {
		if (!isWaiting()) {
			return;
		}
		boolean cutShort = failure == null && this.engine.coordinator().isClosed()
				&& this.engine.scheduler().now() < this.deadline;
		this.refusal.compareAndSet(null,
				new Refusal(cutShort ? LockCoordinator.shuttingDown(this.request) : failure, holder));
		if (this.state.compareAndSet(State.WAITING, State.REFUSED)) {
			this.listener.accept(this);
		}
	}

	/** Stop waiting. A lock that has been granted, or is granted later, is released. */
	void cancel() {
		State before = this.state.getAndSet(State.CANCELLED);
		if (before == State.WAITING) {
			this.engine.coordinator().cancel(this);
		}
		else if (before == State.GRANTED) {
			releaseUnused();
		}
	}

	private void releaseUnused() {
		HeldLease granted = Objects.requireNonNull(this.lease);
		this.engine.scheduler().execute(() -> {
			var unused = granted.leaveNow();
		});
	}

	/** Return the lease; {@code null} unless the lock was granted. */
	@Nullable HeldLease lease() {
		return (this.state.get() == State.GRANTED) ? this.lease : null;
	}

	/** Return whether the caller was refused because others hold the lock. */
	boolean isBusy() {
		return this.state.get() == State.REFUSED && refused().failure() == null;
	}

	/**
	 * Return why the caller was refused, with the stack of the calling thread instead of
	 * that of the store's client.
	 * @param kept the leases that the caller's transactions keep
	 */
	public Throwable refusal(Supplier<Stream<? extends LockLease>> kept) {
		Throwable reason = refused().failure();
		if (reason == null) {
			return busy(kept);
		}
		if (reason instanceof LockUnavailableException unavailable) {
			return new LockUnavailableException(String.valueOf(reason.getMessage()), reason, unavailable.isRetryable());
		}
		return (reason instanceof RuntimeException || reason instanceof Error) ? reason : new LockUnavailableException(
				"Lock %s could not be acquired: %s".formatted(this.request.description(), reason), reason, false);
	}

	private LockNotAcquiredException busy(Supplier<Stream<? extends LockLease>> kept) {
		LockHolder holder = refused().holder();
		return new LockNotAcquiredException(
				"Lock %s was not obtained within %d ms: held %s%s".formatted(this.request.description(),
						Objects.requireNonNull(this.request.waitTime()).toMillis(), LockCoordinator.by(holder),
						BusyAdvice.of(this.request, kept)),
				this.request.key(), holder, this.request.busyMessage());
	}

	private Refusal refused() {
		return Objects.requireNonNull(this.refusal.get());
	}

	private record Refusal(@Nullable Throwable failure, @Nullable LockHolder holder) {
	}

	private enum State {

		WAITING, GRANTED, REFUSED, CANCELLED

	}

}
