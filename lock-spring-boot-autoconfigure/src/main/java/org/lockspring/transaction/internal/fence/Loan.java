package org.lockspring.transaction.internal.fence;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.Timeouts;
import org.lockspring.transaction.internal.BorrowedClaim;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.LoanChecks;

/**
 * One transaction's use of another one's claim. It belongs to the borrower's thread.
 * <p>
 * An error can undo the claim, so the borrower asks the database about it before its
 * commit. The owner then cannot end before the borrower has: it is either an outer
 * transaction of the same thread, or {@linkplain SharedClaim#pin pinned}. The guard's
 * {@link LoanChecks} may add further steps.
 * <p>
 * Only if the {@link ClaimStatus} does not decide, the borrower repeats the claim on the
 * owner's connection, which the application may be using.
 */
final class Loan implements BorrowedClaim {

	/** How long to wait for the connection of another thread. */
	private static final Duration MAX_WAIT = Duration.ofSeconds(10);

	/** After this time, that connection counts as busy. */
	private static final Duration BUSY = Duration.ofMillis(50);

	private final SharedClaim lender;

	private final boolean inner;

	private final LoanChecks checks;

	private final Executor otherThreads;

	/** Completes when the owner's connection is unused; {@code null} without a pin. */
	private @Nullable CompletableFuture<Void> pinnedUntil;

	private boolean recording;

	private Loan(SharedClaim lender, Executor otherThreads, Function<Loan, LoanChecks> checks) {
		this.otherThreads = otherThreads;
		this.lender = lender;
		this.inner = lender.isOfThisThread();
		this.checks = checks.apply(this);
	}

	/** Lend a claim to another transaction of the guard's resource. */
	static Loan of(SharedClaim lender, Claimant borrower, Executor otherThreads) {
		return new Loan(lender, otherThreads, (loan) -> lender.claim().lend(loan, borrower));
	}

	/**
	 * Lend a claim to a transaction that shares the owner's at the guard's resource. One
	 * transaction cannot test its own locks, and no successor can end a part of it.
	 */
	static Loan inSameTransaction(SharedClaim lender, Executor otherThreads) {
		return new Loan(lender, otherThreads, (loan) -> () -> loan.pin() && loan.verify(ClaimStatus.NONE));
	}

	SharedClaim lender() {
		return this.lender;
	}

	@Override
	public boolean isInner() {
		return this.inner;
	}

	LoanChecks checks() {
		return this.checks;
	}

	@Override
	public ManagedLease lease() {
		return this.lender.lease();
	}

	@Override
	public boolean pin() {
		if (this.inner) {
			return this.lender.isLendable();
		}
		if (this.pinnedUntil == null && this.lender.pin()) {
			this.pinnedUntil = CompletableFuture.completedFuture(null);
		}
		return this.pinnedUntil != null;
	}

	@Override
	public ClaimStatus status() {
		return this.lender.claim().status(lease()::isConfirmed);
	}

	@Override
	public boolean verify(ClaimStatus status) {
		return verify(status, this.lender.claim()::repeat, lease()::isConfirmed);
	}

	@Override
	public boolean verify(ClaimStatus status, Runnable repetition, BooleanSupplier confirmed) {
		boolean held = switch (status) {
			case HELD -> true;
			case LOST -> false;
			case DOUBTFUL -> repeat(repetition, () -> false);
			case NONE -> repeat(repetition, confirmed);
		};
		if (!held) {
			unpin();
		}
		return held;
	}

	private boolean repeat(Runnable repetition, BooleanSupplier confirmed) {
		CompletableFuture<Void> repeated = CompletableFuture.runAsync(repetition,
				this.inner ? Runnable::run : this.otherThreads);
		this.pinnedUntil = this.inner ? null : repeated;
		if (!Timeouts.await(repeated, BUSY) && confirmed.getAsBoolean()) {
			// The connection may be waiting for a row of the borrower. The store confirms
			// this holder, and the claim keeps later ones out
			return true;
		}
		try {
			Timeouts.join(repeated.copy(), MAX_WAIT);
			return true;
		}
		catch (CompletionException ex) {
			unpin();
			if (ex.getCause() instanceof StaleFencingTokenException stale) {
				throw stale;
			}
			if (ex.getCause() instanceof TimeoutException) {
				throw new LockUnavailableException(("A transaction of thread '%s' is open under the same lock, and its "
						+ "connection was busy for %d s. Perhaps it waits for a row that this transaction has changed. "
						+ "Let the threads that share a lease change different rows, or work one after the other")
					.formatted(this.lender.ownerName(), MAX_WAIT.toSeconds()), ex, true);
			}
			// An error has ended the owner's transaction, and thus the claim
			return false;
		}
	}

	/** Return whether the borrower has to write the {@link InnerCommitRecord}. */
	boolean beginRecord() {
		boolean writes = this.lender.plan().needsRecord() && this.lender.innerCommit().begin();
		this.recording |= writes;
		return writes;
	}

	/** Called when the borrower's transaction has ended. */
	void end(boolean committed) {
		if (this.recording) {
			this.recording = false;
			this.lender.innerCommit().end(committed);
		}
		unpin();
	}

	/** The owner must not return its connection while the repetition may still use it. */
	@Override
	public void unpin() {
		if (this.pinnedUntil != null) {
			var unused = this.pinnedUntil.whenComplete((done, failure) -> this.lender.unpin());
			this.pinnedUntil = null;
		}
	}

}
