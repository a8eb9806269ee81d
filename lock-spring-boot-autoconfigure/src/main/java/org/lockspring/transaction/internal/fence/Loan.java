package org.lockspring.transaction.internal.fence;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.Timeouts;
import org.lockspring.transaction.internal.BorrowedClaim;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.LoanChecks;
import org.lockspring.transaction.internal.OpenClaim;
import org.lockspring.transaction.internal.TransactionConflictException;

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
 * <p>
 * Until the token is committed, nothing but this claim keeps older holders out. The
 * borrower then also {@linkplain #watch watches} that it is in force from the start.
 */
final class Loan implements BorrowedClaim {

	private static final Log logger = LogFactory.getLog(Loan.class);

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

	/** The lender's tenure when the borrower began; {@code null} unless it watches. */
	private @Nullable Tenure watched;

	/** The claim whose witness a borrower of another thread found when it began. */
	private @Nullable OpenClaim witnessed;

	/** Whether that witness has gone since. A repetition would hide the break. */
	private boolean witnessGone;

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

	/**
	 * Begin to watch the claim, before the borrower reads.
	 * @return {@code false} if it is not in force, as after an SQL error on PostgreSQL
	 */
	boolean watch() {
		// First, so that a break during the test counts
		Tenure tenure = this.lender.tenure();
		if (!pin()) {
			return false;
		}
		try {
			OpenClaim claim = this.lender.claim();
			ClaimStatus status = claim.status(lease()::isConfirmed);
			this.watched = tenure;
			this.witnessed = (status == ClaimStatus.HELD && !this.inner) ? claim : null;
			return verify(status);
		}
		finally {
			unpin();
		}
	}

	/**
	 * Return whether an older holder may have committed since {@link #watch}.
	 * @param secured whether the borrower commits under this loan. Otherwise, the row has
	 * passed to another transaction, and the lender must have committed the token
	 */
	boolean wasInterrupted(boolean secured) {
		if (this.watched == null) {
			return false;
		}
		if (secured) {
			// A suspended owner can lose its claim only for good
			return !this.inner && (this.witnessGone || this.watched.isBroken());
		}
		// The database frees the row before the lender's thread learns of the commit
		return !this.watched.endsWithCommit(this.inner ? Duration.ZERO : MAX_WAIT);
	}

	@Override
	public ClaimStatus status() {
		OpenClaim claim = (this.witnessed != null) ? this.witnessed : this.lender.claim();
		ClaimStatus status = claim.status(lease()::isConfirmed);
		this.witnessGone |= this.witnessed != null && status != ClaimStatus.HELD;
		return status;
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
			this.lender.tenure().end(false);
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
			if (ex.getCause() instanceof TransactionConflictException conflict && conflict.isRefusal()) {
				this.lender.tenure().end(false);
				throw conflict;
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

	/**
	 * Test the claim again, after the borrower's flush or commit. The owner's connection
	 * may have broken since the last check, so that a successor has read too early.
	 * @param witness tests the owner's claim on the borrower's connection
	 * @return whether the database or the store rules that out
	 */
	boolean hasLasted(BiFunction<OpenClaim, BooleanSupplier, ClaimStatus> witness) {
		try {
			ClaimStatus status = witness.apply(this.lender.claim(), lease()::isConfirmed);
			return status == ClaimStatus.HELD || lease().isConfirmed() || (pin() && verify(status));
		}
		catch (RuntimeException ex) {
			logger.debug("A borrowed claim cannot be tested again", ex);
			return lease().isConfirmed();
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
