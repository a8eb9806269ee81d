package org.lockspring.transaction.internal.fence;

import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.OpenClaim;
import org.lockspring.transaction.internal.TransactionGuard;

/**
 * The checks around a commit that no transaction manager makes, as by hand or after a
 * callback. If another transaction of the lease has the claim, the commit borrows it,
 * because a claim of its own would wait for that one.
 */
public final class BorrowedCommits {

	private final FencingGuard guard;

	private final ManagedLease lease;

	private final @Nullable SharedClaim open;

	private final CommittedTokens tokens;

	BorrowedCommits(FencingGuard guard, ManagedLease lease, @Nullable SharedClaim open, CommittedTokens tokens) {
		this.guard = guard;
		this.lease = lease;
		this.open = open;
		this.tokens = tokens;
	}

	/**
	 * Return whether the claim of another transaction protects the commit.
	 * @param current whether that is on the connection of the thread's transaction
	 */
	public boolean isCoveredByAnother(boolean current) {
		return !isInOwner(current) && isCovered();
	}

	/**
	 * The same for a transaction that the thread has suspended, and that so outlasts it.
	 */
	public boolean isCoveredByOuter() {
		return this.open != null && this.open.isOfThisThread() && isCovered();
	}

	boolean isCovered() {
		try {
			if (this.open == null || !this.open.isLendable()) {
				return false;
			}
			// First, because the owner may end right after the check
			this.open.serveCommit();
			return loan(this.open).checks().coversTrailingWrites();
		}
		catch (StaleFencingTokenException | LockUnavailableException ex) {
			// The writes need their own claim, whose failure rolls them back
			return false;
		}
	}

	private boolean isInOwner(boolean current) {
		return current && this.open != null && this.open.isIn(this.guard.currentTransaction());
	}

	/**
	 * Return the guard for the claim of a commit that is not covered.
	 * @param current as for {@link #isCoveredByAnother}
	 */
	public TransactionGuard guard(boolean current) {
		TransactionGuard own = new LeaseClaimant(this.lease, () -> this.tokens.uncommittedSince(this.lease, this.guard))
			.at(this.guard);
		return (this.open != null && isInOwner(current) && !this.open.isInDoubt()) ? own.holding() : own;
	}

	/**
	 * Test a covering claim after the last write. A successor may have committed before
	 * it.
	 * @param witness as for {@link Loan#hasLasted}
	 * @throws LockLostException unless that is ruled out
	 */
	public void checkBeforeCommit(BiFunction<OpenClaim, BooleanSupplier, ClaimStatus> witness) {
		if (!hasLasted(witness)) {
			throw lose(this.lease);
		}
	}

	/**
	 * The same after the commit.
	 * @throws LockOutcomeUnknownException if a successor may overwrite it
	 */
	public void checkAfterCommit(BiFunction<OpenClaim, BooleanSupplier, ClaimStatus> witness) {
		if (!hasLasted(witness)) {
			throw unprotected(this.lease);
		}
	}

	boolean hasLasted(BiFunction<OpenClaim, BooleanSupplier, ClaimStatus> witness) {
		if (this.open == null) {
			return this.lease.isConfirmed();
		}
		Loan loan = loan(this.open);
		try {
			return loan.hasLasted(witness);
		}
		finally {
			loan.unpin();
		}
	}

	private static Loan loan(SharedClaim open) {
		return Loan.of(open, new LeaseClaimant(open.lease()), Claim.REPETITIONS);
	}

	/** Give a lease up whose borrowed claim has not lasted. */
	static LockLostException lose(ManagedLease lease) {
		LockLostException lost = new LockLostException(
				"Lock %s was lost, and the transaction that had claimed it ended while another one was committing"
					.formatted(LockRequest.describe(lease.key())));
		lease.lose(lost);
		return lost;
	}

	/** Give a lease up whose borrowed claim has not lasted until a commit. */
	public static LockOutcomeUnknownException unprotected(ManagedLease lease) {
		lease.committed(false);
		LockLostException lost = lose(lease);
		return new LockOutcomeUnknownException(
				lost.getMessage()
						+ ". The next holder may overwrite that commit, so check the data before you repeat the call",
				lost);
	}

}
