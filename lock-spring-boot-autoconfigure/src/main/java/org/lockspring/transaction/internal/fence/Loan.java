package org.lockspring.transaction.internal.fence;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.Timeouts;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.OpenClaim;

/**
 * One transaction's use of another one's claim. It belongs to the borrower's thread.
 * <p>
 * An error can undo the claim, so the borrower asks the database about it before its
 * commit. The owner then cannot end before the borrower has: it is either an outer
 * transaction of the same thread, or {@linkplain SharedClaim#pin pinned}. If a successor
 * may end the owner's transaction, that takes a {@link TerminableLoan}.
 * <p>
 * Only if the {@link ClaimStatus} does not decide, the borrower repeats the claim on the
 * owner's connection, which the application may be using.
 */
class Loan {

	/** How long to wait for the connection of another thread. */
	private static final Duration MAX_WAIT = Duration.ofSeconds(10);

	/** After this time, that connection counts as busy. */
	private static final Duration BUSY = Duration.ofMillis(50);

	private final SharedClaim lender;

	private final boolean inner;

	/** Whether the borrower has its own transaction at the claim's guard. */
	private final boolean separate;

	private final Executor otherThreads;

	/** Completes when the owner's connection is unused; {@code null} without a pin. */
	private @Nullable CompletableFuture<Void> pinnedUntil;

	private boolean recording;

	Loan(SharedClaim lender, boolean separate, Executor otherThreads) {
		this.separate = separate;
		this.otherThreads = otherThreads;
		this.lender = lender;
		this.inner = lender.isOfThisThread();
	}

	final SharedClaim lender() {
		return this.lender;
	}

	final boolean isInner() {
		return this.inner;
	}

	/**
	 * Begin the loan, before the borrower's code runs.
	 * @param lasting whether a statement that is sent now cannot be undone
	 */
	void begin(boolean lasting) {
	}

	/**
	 * Keep the claim in force until {@link #end}.
	 * @return {@code false} if it is too late for that
	 */
	boolean secure() {
		return pin() && verify(ask(), this.lender.repetition(), this.lender.lease()::isConfirmed);
	}

	/** Return whether the claim protects writes that belong to no transaction. */
	boolean coversTrailingWrites() {
		return true;
	}

	/** Keep the owner's transaction open, unless it is too late for that. */
	final boolean pin() {
		if (this.inner) {
			return this.lender.isLendable();
		}
		if (this.pinnedUntil == null && this.lender.pin()) {
			this.pinnedUntil = CompletableFuture.completedFuture(null);
		}
		return this.pinnedUntil != null;
	}

	final ClaimStatus ask() {
		// One transaction cannot test its own locks
		return (this.separate && this.lender.repetition() instanceof OpenClaim open)
				? open.ask(this.lender.lease()::isConfirmed) : ClaimStatus.NONE;
	}

	/**
	 * Decide whether the pinned claim is in force, and unpin it otherwise.
	 * @param repetition fails unless it is
	 * @param confirmed asks the store instead, if the owner's connection is busy, and the
	 * database has raised no doubt
	 * @throws StaleFencingTokenException if a newer holder has claimed
	 * @throws LockUnavailableException if the owner keeps its connection busy for too
	 * long: it may be waiting for the borrower
	 */
	final boolean verify(ClaimStatus status, Runnable repetition, BooleanSupplier confirmed) {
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
			return false; // an error has ended the owner's transaction, and thus the
							// claim
		}
	}

	/** Return whether the borrower has to write the {@link InnerCommitRecord}. */
	final boolean beginRecord() {
		boolean writes = this.lender.plan().needsRecord() && this.lender.innerCommit().begin();
		this.recording |= writes;
		return writes;
	}

	/** Called when the borrower's transaction has ended. */
	final void end(boolean committed) {
		if (this.recording) {
			this.recording = false;
			this.lender.innerCommit().end(committed);
		}
		unpin();
	}

	/** The owner must not return its connection while the repetition may still use it. */
	final void unpin() {
		if (this.pinnedUntil != null) {
			var unused = this.pinnedUntil.whenComplete((done, failure) -> this.lender.unpin());
			this.pinnedUntil = null;
		}
	}

}
