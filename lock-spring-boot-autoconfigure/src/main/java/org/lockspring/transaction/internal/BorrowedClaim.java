package org.lockspring.transaction.internal;

import java.util.function.BooleanSupplier;

import org.lockspring.internal.ManagedLease;

/** The claim of another transaction, its owner, as one borrower's thread sees it. */
public interface BorrowedClaim {

	/** Return the owner's lease. */
	ManagedLease lease();

	/** Return whether the owner is an outer transaction of the borrower's thread. */
	boolean isInner();

	/** Keep the owner's transaction open, unless it is too late for that. */
	boolean pin();

	void unpin();

	/** Return the {@link OpenClaim#status} of the owner's latest claim. */
	ClaimStatus status();

	/** Verify the pinned claim with {@link OpenClaim#repeat} and the owner's lease. */
	boolean verify(ClaimStatus status);

	/**
	 * Decide whether the pinned claim is in force, and unpin it otherwise.
	 * @param repetition fails unless it is
	 * @param confirmed asks the store instead, if the owner's connection is busy, and the
	 * resource has raised no doubt
	 * @throws org.lockspring.fencing.StaleFencingTokenException if a newer holder has
	 * claimed
	 * @throws org.lockspring.LockUnavailableException if the owner keeps its connection
	 * busy for too long: it may be waiting for the borrower
	 */
	boolean verify(ClaimStatus status, Runnable repetition, BooleanSupplier confirmed);

}
