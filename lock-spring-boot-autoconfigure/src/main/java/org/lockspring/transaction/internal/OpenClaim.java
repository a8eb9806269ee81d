package org.lockspring.transaction.internal;

import java.util.function.BooleanSupplier;

/** The claim of an open transaction, which other transactions of its lease can borrow. */
@FunctionalInterface
public interface OpenClaim {

	/**
	 * Repeat the claim on its transaction's connection, and fail unless it is in force.
	 * This disturbs the application's streams and statements there. Any thread may call
	 * it.
	 */
	void repeat();

	/**
	 * Return whether it is known, without a request, that nothing has undone the claim.
	 * Only for the thread of the transaction.
	 */
	default boolean isUndisturbed() {
		return false;
	}

	/**
	 * Return whether its transaction has since had an error or a rollback, as to a
	 * savepoint. Sends nothing.
	 */
	default boolean hasHadSetback() {
		return false;
	}

	/**
	 * Ask the resource whether the claim is in force, in the calling thread's
	 * transaction. That must be another one than the claim's.
	 * @param confirmed asks the lock store, if the resource cannot rule out that it is
	 * rolling the claim back
	 * @throws org.lockspring.LockUnavailableException if neither confirms the claim
	 */
	default ClaimStatus status(BooleanSupplier confirmed) {
		return ClaimStatus.NONE;
	}

	/** As {@link #status}, right after the calling thread's transaction has committed. */
	default ClaimStatus statusAfterCommit(BooleanSupplier confirmed) {
		return ClaimStatus.NONE;
	}

	/**
	 * Return whether the isolation level is known to be above READ COMMITTED. Only for
	 * the thread of the transaction, while it is the current one. May ask the resource.
	 */
	default boolean keepsSnapshot() {
		return false;
	}

	/** Return the checks with which another transaction can rely on this claim. */
	default LoanChecks lend(BorrowedClaim loan, Claimant borrower) {
		return () -> loan.pin() && loan.verify(loan.status());
	}

}
