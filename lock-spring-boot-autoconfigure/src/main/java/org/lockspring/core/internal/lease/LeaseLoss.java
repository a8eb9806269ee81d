package org.lockspring.core.internal.lease;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLostException;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LockLostEvent;
import org.lockspring.core.OnLoss;
import org.lockspring.core.internal.queue.LockCoordinator;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;

import org.springframework.core.NestedExceptionUtils;

/**
 * Describes the loss of one lease, and tells the application. The {@link LeaseState}
 * decides which loss is the first, and only its thread announces it. The volatile fields
 * are independent hints, which any thread may set.
 */
final class LeaseLoss {

	private static final Log logger = LogFactory.getLog("org.lockspring.core.internal.lease.HeldLease");

	private final LockEngine engine;

	private final LockRequest request;

	private final String name;

	private final @Nullable FencingToken token;

	private final long acquiredAt;

	private final BiConsumer<LeaseEvent, Executor> lease;

	private final LeaseState state;

	/** Follows the loss on a thread that the application's code may block. */
	private final CompletableFuture<LockLostException> announced = new CompletableFuture<>();

	/** {@code null} unless a loss interrupts the critical sections. */
	private final @Nullable SectionThreads threads;

	private volatile @Nullable LockLostException explanation;

	/** Whether a resource has refused the fencing token. */
	private volatile boolean stale;

	/** Whether a failure may mean that the entry is gone. */
	private volatile boolean doubted;

	/** What the log says about the renewals since the last one with a response. */
	private volatile String renewal = "";

	private final AtomicInteger unlocksDue = new AtomicInteger();

	/**
	 * Create an instance for a valid lease.
	 * @param lease is the first to learn of the loss
	 */
	LeaseLoss(LockEngine engine, LockRequest request, String name, @Nullable FencingToken token, long acquiredAt,
			LeaseState state, BiConsumer<LeaseEvent, Executor> lease) {
		this.engine = engine;
		this.request = request;
		this.name = name;
		this.token = token;
		this.acquiredAt = acquiredAt;
		this.state = state;
		this.lease = lease;
		this.threads = (engine.settings().onLoss() == OnLoss.INTERRUPT) ? new SectionThreads() : null;
	}

	CompletableFuture<LockLostException> future() {
		LeaseState.Loss loss = this.state.loss();
		return (loss != null) ? CompletableFuture.completedFuture(loss.exception()) : this.announced;
	}

	boolean isLost() {
		return this.state.loss() != null;
	}

	boolean isStale() {
		return this.stale;
	}

	boolean isBeyondDoubt() {
		return !this.doubted && !this.stale && !isLost();
	}

	void renewing() {
		if (this.renewal.isEmpty()) {
			this.renewal = ". Its last renewal has had no response";
		}
	}

	void renewed(@Nullable Throwable failure) {
		this.renewal = (failure != null) ? ". Its last renewal has failed: "
				+ StoreFailures.withoutLock(LockCoordinator.cause(failure).toString(), this.request) : "";
	}

	void countUnlocks(int change) {
		this.unlocksDue.addAndGet(change);
	}

	/** A lost lock that is never unlocked stays on its thread. */
	String reminder() {
		return (this.unlocksDue.get() > 0) ? ". unlock() is still due on the thread that has locked it: call it in a "
				+ "finally block whenever lock() or tryLock() has succeeded, even if CurrentLock.isHeld is false" : "";
	}

	/** Note the failure of a critical section. */
	void failed(Throwable failure) {
		if (failure instanceof StaleFencingTokenException) {
			this.stale = true;
		}
		else if (NestedExceptionUtils.getRootCause(failure) instanceof StaleFencingTokenException) {
			this.doubted = true;
		}
	}

	/** Let a loss interrupt this thread until the scope is closed, if that is set. */
	CurrentLock.Scope interrupting() {
		if (this.threads == null) {
			return () -> {
			};
		}
		this.threads.begin();
		return this.threads::end;
	}

	void lose(RuntimeException cause) {
		LockLostException lost = (cause instanceof LockLostException same) ? same : new LockLostException(
				"Lock %s was lost: %s".formatted(this.request.description(), cause.getMessage()), cause);
		lose(new LeaseState.Loss(lost, false), this.state::lose, Runnable::run);
	}

	void lose(Ownership found, Executor executor) {
		if (!isLost()) {
			lose(loss(found), this.state::lose, executor);
		}
	}

	/**
	 * Lose a lease that its state machine has ended, unless a close may have done that.
	 */
	void loseUnlessClosed(Ownership found) {
		lose(loss(found), this.state::loseUnlessClosed, Runnable::run);
	}

	private LeaseState.Loss loss(Ownership found) {
		return new LeaseState.Loss(lost(found), found == Ownership.HELD);
	}

	private void lose(LeaseState.Loss loss, Predicate<LeaseState.Loss> transition, Executor executor) {
		if (transition.test(loss)) {
			LockLostException lost = loss.exception();
			this.lease.accept((this.stale || lost.getCause() instanceof StaleFencingTokenException) ? LeaseEvent.STALE
					: LeaseEvent.LOST, executor);
			executor.execute(() -> this.announced.complete(lost));
			if (this.threads != null) {
				this.threads.interrupt();
			}
			executor.execute(() -> publish(lost));
		}
	}

	boolean hasTimedOut() {
		LeaseState.Loss loss = this.state.loss();
		return loss != null && loss.timedOut();
	}

	/**
	 * Note what the store has found after the loss. If there is no entry, the lock may
	 * have been released by now, which explains nothing.
	 */
	void explain(@Nullable Ownership found) {
		this.explanation = (found == Ownership.TAKEN) ? lost(found) : null;
		explained().ifPresent((taken) -> this.engine.lossLog().explained(String.valueOf(taken.getMessage())));
	}

	Optional<LockLostException> explained() {
		return Optional.ofNullable(this.explanation);
	}

	private void publish(LockLostException lost) {
		this.engine.lossLog().lost(lost.getMessage() + this.renewal + reminder());
		try {
			this.engine.losses()
				.accept(new LockLostEvent(this.request.key(), this.name, this.request.mode(), this.token,
						this.request.caller(), lost));
		}
		catch (RuntimeException | Error ex) {
			logger.warn("A listener failed while handling the loss of lock " + LockRequest.describe(this.request.key()),
					ex);
		}
	}

	private LockLostException lost(Ownership found) {
		long ttlMillis = Objects.requireNonNull(this.request.ttl()).toMillis();
		long heldMillis = Duration.ofNanos(this.engine.scheduler().now() - this.acquiredAt).toMillis();
		String what = switch (found) {
			case TAKEN -> "it ended and another holder has it now";
			case EXPIRED -> "its entry expired or was removed from the store";
			case HELD -> "its ttl has expired";
		};
		String remedy = (heldMillis >= ttlMillis && !this.request.autoRenew())
				? ". Give it a ttl that is longer than its critical section, or renew it" : "";
		return new LockLostException("Lock %s was lost while held: %s (held %d ms, ttl %d ms)%s"
			.formatted(this.request.description(), what, heldMillis, ttlMillis, remedy));
	}

}
