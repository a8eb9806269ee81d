package org.lockspring.jdbc.internal.fence;

import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.BorrowedClaim;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.LoanChecks;
import org.lockspring.transaction.internal.TransactionCallbacks;

/**
 * The loan of a claim whose transaction a successor may end. That must not happen under
 * the borrower's commit, or the successor could read before that commit, and write after
 * it. So the borrower sets a mark, which makes successors end it first. Where they could
 * miss the mark, it exempts the owner instead.
 */
final class MarkedLoan implements LoanChecks {

	private final MarkedClaim claim;

	private final BorrowedClaim loan;

	private final Claimant borrower;

	/** Whether the borrower has a mark that nothing can undo. */
	private boolean marked;

	MarkedLoan(MarkedClaim claim, BorrowedClaim loan, Claimant borrower) {
		this.claim = claim;
		this.loan = loan;
		this.borrower = borrower;
	}

	/** Without a mark, a successor would wait for the rows of a stalled borrower. */
	@Override
	public void begin(boolean lasting) {
		this.marked = this.claim.markBorrower(this.borrower) && lasting;
	}

	@Override
	public boolean secure() {
		ManagedLease lease = this.loan.lease();
		boolean passed = (this.marked || this.claim.markBorrower(this.borrower)) && this.claim.passGate();
		if (!this.loan.pin()) {
			return giveUp(ClaimStatus.NONE);
		}
		ClaimStatus status = this.loan.status();
		boolean seen = passed && (status == ClaimStatus.HELD || this.claim.isInSameDatabase());
		// The mark ends with the commit, but the callbacks can still write after it
		boolean seenThroughout = seen && !TransactionCallbacks.hasApplicationCallbacks();
		if (status == ClaimStatus.HELD && (seenThroughout || this.claim.exemptFromOutside(() -> true))) {
			return true;
		}
		return this.loan.verify((status == ClaimStatus.HELD) ? ClaimStatus.NONE : status,
				seenThroughout ? this.claim::repeat : this.claim::exemptAndRepeat,
				() -> seen && lease.isConfirmed() && this.claim.hasNoSuccessor()) || giveUp(status);
	}

	private boolean giveUp(ClaimStatus status) {
		boolean lost = status == ClaimStatus.LOST;
		// Only the owner's thread may find out whether its connection is the reason
		if ((lost || this.claim.isKnownDisconnected()) && !this.loan.lease().isSent() && !this.borrower.isConfirmed()
				&& (!lost || !this.loan.isInner() || this.claim.probeDisconnected())) {
			// A late claim would wait for the successor, which may wait for our rows
			throw this.borrower.disconnected(false);
		}
		return false;
	}

	/** These writes have no mark, so the owner is exempt until their callback is over. */
	@Override
	public boolean coversTrailingWrites() {
		try {
			return this.loan.pin() && (this.claim.exemptFromOutside(this.loan.lease()::isConfirmed)
					|| this.loan.verify(ClaimStatus.NONE, this.claim::exemptAndRepeat, () -> false));
		}
		finally {
			this.loan.unpin();
		}
	}

}
