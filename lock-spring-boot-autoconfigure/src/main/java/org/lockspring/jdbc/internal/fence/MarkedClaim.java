package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import org.lockspring.LockLostException;
import org.lockspring.LockRequest;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.BorrowedClaim;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.LoanChecks;

import org.springframework.dao.DataAccessException;

/**
 * An open claim of a {@link MarkedTransaction}.
 *
 * @param current returns the transaction of the calling thread
 * @param sameDatabase whether that transaction is known to use the database of this one
 */
record MarkedClaim(WitnessedClaim open, FenceClaim claim, MarkedTransaction transaction,
		Supplier<Optional<MarkedTransaction>> current, BooleanSupplier sameDatabase,
		TerminationRights rights) implements JdbcOpenClaim {

	@Override
	public void repeat() {
		this.open.repeat();
	}

	@Override
	public boolean isUndisturbed() {
		return this.open.isUndisturbed();
	}

	@Override
	public ClaimStatus status(BooleanSupplier confirmed) {
		return this.open.status(confirmed);
	}

	@Override
	public ClaimStatus statusOn(Connection connection, BooleanSupplier confirmed) {
		return this.open.statusOn(connection, confirmed);
	}

	@Override
	public boolean hasHadSetback() {
		return this.open.hasHadSetback();
	}

	@Override
	public ClaimStatus statusAfterCommit(BooleanSupplier confirmed) {
		return this.open.statusAfterCommit(confirmed);
	}

	@Override
	public ClaimStatus statusAfterCommit(Connection committed, BooleanSupplier confirmed) {
		return this.open.statusAfterCommit(committed, confirmed);
	}

	@Override
	public boolean keepsSnapshot() {
		return this.open.keepsSnapshot();
	}

	@Override
	public LoanChecks lend(BorrowedClaim loan, Claimant borrower) {
		return new MarkedLoan(this, loan, borrower);
	}

	/**
	 * Mark the thread's transaction as a borrower of this claim. Successors then end this
	 * claim's transaction only after the marked one.
	 * @return {@code false} if the mark could not be set
	 */
	boolean markBorrower(Claimant claimant) {
		return this.current.get()
			.map((borrower) -> send(
					() -> borrower.borrowFrom(this.transaction, this.claim, claimant, this.open.session())))
			.orElse(false);
	}

	/**
	 * Return whether every successor in the thread's database will see the mark that has
	 * just been set. One may have looked already.
	 */
	boolean passGate() {
		return send(() -> this.transaction.passGate(this.open.session()));
	}

	/** Return whether the thread's transaction is known to use the claim's database. */
	boolean isInSameDatabase() {
		return this.sameDatabase.getAsBoolean();
	}

	/**
	 * Exempt the claim's transaction from termination with a connection of the library,
	 * at least until the callbacks of the thread's transaction are over.
	 * @param confirmed as for {@link #status}
	 * @return {@code false} unless the claim is exempt, and in force
	 */
	boolean exemptFromOutside(BooleanSupplier confirmed) {
		// The witness also shows that the connection leads to the claim's database
		return !this.open.witness().equals(Witness.NONE) && this.transaction.exemptFromOutside(this.claim,
				(outside) -> this.open.witness().ask(outside, confirmed) == ClaimStatus.HELD);
	}

	private boolean send(BooleanSupplier statement) {
		try {
			return statement.getAsBoolean();
		}
		catch (DataAccessException ex) {
			throw (ex instanceof UnusableTableException) ? this.rights.refusal(this.claim, ex)
					: this.rights.explain(this.claim, ex);
		}
	}

	/** Exempt the claim's transaction on its own connection, and repeat the claim. */
	void exemptAndRepeat() {
		if (!this.transaction.exempt(this.claim)) {
			throw new LockLostException("A newer holder is ending the transaction that has claimed "
					+ LockRequest.describe(this.claim.resource()));
		}
		repeat();
	}

	boolean isKnownDisconnected() {
		return this.transaction.isKnownDisconnected();
	}

	boolean probeDisconnected() {
		return this.transaction.probeDisconnected();
	}

	/** Return whether the store confirms every lease for which it could be ended. */
	boolean hasNoSuccessor() {
		return this.transaction.hasNoSuccessor();
	}

}
