package org.lockspring.core;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;

/**
 * A critical section and the leases that it holds, one for each key. It leaves them once,
 * in reverse order, and reports those that were lost.
 */
final class LockedSection {

	private static final Log logger = LogFactory.getLog(LockedSection.class);

	private final LockLease lease;

	private final List<HeldLease> leases;

	/** The commits under each lease before this section, which may share it. */
	private final long[] commitsBefore;

	private final AtomicBoolean left = new AtomicBoolean();

	/**
	 * Create a critical section.
	 * @param lease the lease for the callback
	 * @param leases the leases, innermost last; none if the section runs without its lock
	 */
	LockedSection(LockLease lease, List<HeldLease> leases) {
		this.lease = lease;
		this.leases = leases;
		this.commitsBefore = leases.stream().mapToLong(HeldLease::commits).toArray();
	}

	LockedSection(HeldLease lease) {
		this(lease, List.of(lease));
	}

	LockLease lease() {
		return this.lease;
	}

	boolean isLeft() {
		return this.left.get();
	}

	/**
	 * Bind the leases to this thread until the scope is closed. Until then, the loss of a
	 * lease may interrupt the thread.
	 */
	CurrentLock.Scope begin() {
		List<CurrentLock.Scope> scopes = this.leases.stream().map(HeldLease::beginSection).toList();
		return () -> scopes.forEach(CurrentLock.Scope::close);
	}

	/**
	 * Leave the locks.
	 * @param failure the exception of the critical section, which wins over the loss of a
	 * lock; {@code null} if the critical section has returned
	 * @throws LockOutcomeUnknownException if a lock was lost, and the critical section
	 * has returned although nothing protects what it did, or has failed because of the
	 * loss although a part of it is committed
	 * @throws RuntimeException if the transaction of the critical section was refused
	 */
	void leave(@Nullable Throwable failure) {
		Throwable outcome = failure;
		for (int i = this.left.getAndSet(true) ? -1 : this.leases.size() - 1; i >= 0; i--) {
			HeldLease held = this.leases.get(i);
			if (failure != null) {
				held.failed(failure);
			}
			LockLostException lost = held.leave();
			if (outcome != null) {
				outcome = explain(held, outcome, this.commitsBefore[i]);
				suppress(lost, outcome);
			}
			else if (lost != null && held.mode() == LockMode.CORRECTNESS && !held.isFenced()) {
				outcome = outcomeUnknown(lost);
			}
			else if (lost != null) {
				logger.warn(lost.getMessage());
			}
		}
		if (outcome instanceof RuntimeException replaced && !replaced.equals(failure)) {
			throw replaced;
		}
	}

	/**
	 * Return the exception for the caller of a critical section that has failed. If the
	 * loss of the lock has caused the failure, the caller must not conclude that nothing
	 * was committed.
	 */
	private static Throwable explain(HeldLease held, Throwable failure, long commitsBefore) {
		RuntimeException refusal = held.refusal();
		if (refusal != null && !refusal.equals(failure)) {
			refusal.addSuppressed(failure);
			return held.outcome(refusal, commitsBefore);
		}
		return (failure instanceof RuntimeException unchecked) ? held.outcome(unchecked, commitsBefore) : failure;
	}

	/**
	 * Leave the locks for a caller that does not say whether its code has failed. A
	 * refusal that it is about to throw must not hide earlier commits, even if a
	 * transaction or another holder keeps the lease.
	 */
	void release() {
		boolean first = !isLeft();
		leave(null);
		for (int i = 0; first && i < this.leases.size(); i++) {
			HeldLease held = this.leases.get(i);
			LockLostException lost = held.loss().getNow(null);
			if (lost != null && held.mode() == LockMode.CORRECTNESS && !held.isFenced()
					&& held.commits() > this.commitsBefore[i]) {
				throw outcomeUnknown(lost);
			}
		}
	}

	/** Leave the locks if nobody waits for the result of the critical section. */
	void cancel() {
		try {
			leave(null);
		}
		catch (LockOutcomeUnknownException ex) {
			logger.warn(ex.getMessage());
		}
	}

	@SuppressWarnings("ReferenceEquality") // an exception cannot suppress itself
	private static void suppress(@Nullable LockLostException lost, Throwable failure) {
		Throwable reason = (failure instanceof LockOutcomeUnknownException) ? failure.getCause() : failure;
		if (lost != null && lost != reason && reason != lost.getCause()) {
			failure.addSuppressed(lost);
		}
	}

	static LockOutcomeUnknownException outcomeUnknown(LockLostException lost) {
		return new LockOutcomeUnknownException(lost.getMessage()
				+ ". The critical section has ended, and nothing was rolled back. Fenced transactions that it has "
				+ "committed are valid, but the lock may not have protected anything else that it did. "
				+ "Check the data before you repeat the call", lost);
	}

}
