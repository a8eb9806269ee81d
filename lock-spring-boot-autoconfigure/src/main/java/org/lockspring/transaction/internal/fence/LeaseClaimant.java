package org.lockspring.transaction.internal.fence;

import java.util.OptionalLong;
import java.util.function.Supplier;

import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.TransactionGuard;

/**
 * A lease as the guards of one transaction see it.
 *
 * @param commitsBefore the lease's commits before that transaction
 * @param since answers {@link #uncommittedSince}
 */
record LeaseClaimant(ManagedLease lease, long commitsBefore, Supplier<OptionalLong> since) implements Claimant {

	/** Create a claimant whose claims follow no other one. */
	LeaseClaimant(ManagedLease lease) {
		this(lease, OptionalLong::empty);
	}

	LeaseClaimant(ManagedLease lease, Supplier<OptionalLong> since) {
		this(lease, lease.commits(), since);
	}

	/** Return the guard that takes the claims of this lease. */
	TransactionGuard at(FencingGuard guard) {
		return TransactionGuard.of(guard).forLease(this);
	}

	@Override
	public boolean isValid() {
		// A transaction may keep the lock of a handle that is closed
		return this.lease.acquisition().isValid();
	}

	@Override
	public boolean isConfirmed() {
		return isValid() && this.lease.isConfirmed();
	}

	@Override
	public OptionalLong uncommittedSince() {
		return this.since.get();
	}

	@Override
	public void endedStaleTransaction() {
		this.lease.acquisition().endedStaleTransaction();
	}

	@Override
	public RuntimeException disconnected(boolean committing) {
		LockLostException lost = new LockLostException(
				"Lock %s was lost, and the database connection of its transaction was ended, probably by the next holder"
					.formatted(LockRequest.describe(this.lease.key())));
		this.lease.lose(lost);
		return committing ? new LockOutcomeUnknownException(
				lost.getMessage() + ". The commit had begun, so check the data before you repeat the call", lost)
				: this.lease.outcome(lost, this.commitsBefore);
	}

}
