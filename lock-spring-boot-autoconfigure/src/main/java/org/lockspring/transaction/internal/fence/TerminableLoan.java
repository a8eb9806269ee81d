package org.lockspring.transaction.internal.fence;

import java.util.concurrent.Executor;

import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.TerminableClaim;
import org.lockspring.transaction.internal.TransactionCallbacks;

/**
 * The loan of a claim whose transaction a successor may end. That must not happen under
 * the borrower's commit. So the borrower sets a mark, which makes successors end it
 * first. Where they could miss the mark, it exempts the owner instead.
 */
final class TerminableLoan extends Loan {

	private final TerminableClaim claim;

	private final LeaseClaimant borrower;

	/** Whether the borrower has a mark that nothing can undo. */
	private boolean marked;

	TerminableLoan(SharedClaim lender, Executor otherThreads, TerminableClaim claim, LeaseClaimant borrower) {
		super(lender, true, otherThreads);
		this.claim = claim;
		this.borrower = borrower;
	}

	/** Without a mark, a successor would wait for the rows of a stalled borrower. */
	@Override
	void begin(boolean lasting) {
		this.marked = this.claim.markBorrower(this.borrower) && lasting;
	}

	@Override
	boolean secure() {
		ManagedLease lease = lender().lease();
		boolean passed = (this.marked || this.claim.markBorrower(this.borrower)) && this.claim.passGate();
		if (!pin()) {
			return giveUp(false);
		}
		ClaimStatus status = ask();
		boolean seen = passed && (status == ClaimStatus.HELD || this.claim.isInSameDatabase());
		// The mark ends with the commit, but the callbacks can still write after it
		boolean seenThroughout = seen && !TransactionCallbacks.hasApplicationCallbacks();
		if (status == ClaimStatus.HELD) {
			if (seenThroughout || this.claim.exemptFromOutside(() -> true)) {
				return true;
			}
			if (seen && !isInner()) {
				this.claim.reportUnprotectedCallbacks(lease);
				return true;
			}
		}
		return verify((status == ClaimStatus.HELD) ? ClaimStatus.NONE : status, () -> this.claim.repeat(seenThroughout),
				() -> seen && lease.isConfirmed() && this.claim.hasNoSuccessor()) || giveUp(status == ClaimStatus.LOST);
	}

	private boolean giveUp(boolean lost) {
		// Only the owner's thread may find out whether its connection is the reason
		if ((lost || this.claim.isDisconnected(false)) && !lender().lease().isSent() && !this.borrower.isConfirmed()
				&& (!lost || !isInner() || this.claim.isDisconnected(true))) {
			// A late claim would wait for the successor, which may wait for our rows
			throw this.borrower.disconnected(false);
		}
		return false;
	}

	/** These writes have no mark, so the owner is exempt until their callback is over. */
	@Override
	boolean coversTrailingWrites() {
		try {
			return pin() && (this.claim.exemptFromOutside(lender().lease()::isConfirmed)
					|| verify(ClaimStatus.NONE, () -> this.claim.repeat(false), () -> false));
		}
		finally {
			unpin();
		}
	}

}
