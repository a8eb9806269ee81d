package org.lockspring.jdbc.internal.fence;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockRequest;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.OpenClaim;
import org.lockspring.transaction.internal.TerminableClaim;

import org.springframework.dao.DataAccessException;

/**
 * An open claim of a {@link MarkedTransaction}.
 *
 * @param session runs statements in the transaction of the calling thread
 * @param current returns that transaction
 * @param sameDatabase whether that transaction is known to use the database of this one
 */
record MarkedClaim(OpenClaim open, Witness witness, FenceClaim claim, MarkedTransaction transaction,
		JdbcSession session, Supplier<Optional<MarkedTransaction>> current, BooleanSupplier sameDatabase,
		TerminationRights rights) implements TerminableClaim {

	@Override
	public void run() {
		this.open.run();
	}

	@Override
	public ClaimStatus ask(BooleanSupplier confirmed) {
		return this.open.ask(confirmed);
	}

	@Override
	public boolean keepsSnapshot() {
		return this.open.keepsSnapshot();
	}

	@Override
	public boolean markBorrower(Claimant claimant) {
		return this.current.get()
			.map((borrower) -> send(() -> borrower.borrowFrom(this.transaction, this.claim, claimant, this.session)))
			.orElse(false);
	}

	@Override
	public boolean passGate() {
		return send(() -> this.transaction.passGate(this.session));
	}

	@Override
	public boolean isInSameDatabase() {
		return this.sameDatabase.getAsBoolean();
	}

	@Override
	public boolean exemptFromOutside(BooleanSupplier confirmed) {
		// The witness also shows that the connection leads to the claim's database
		return !this.witness.equals(Witness.NONE) && this.transaction.exemptFromOutside(this.claim,
				(outside) -> this.witness.ask(outside, confirmed) == ClaimStatus.HELD);
	}

	@Override
	public void reportUnprotectedCallbacks(LockLease lease) {
		this.rights.reportUnprotectedCallbacks(lease);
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

	@Override
	public void repeat(boolean marked) {
		if (!marked && !this.transaction.exempt(this.claim)) {
			throw new LockLostException("A newer holder is ending the transaction that has claimed "
					+ LockRequest.describe(this.claim.resource()));
		}
		run();
	}

	@Override
	public boolean isDisconnected(boolean ask) {
		return !this.transaction.isConnected(ask);
	}

	@Override
	public boolean hasNoSuccessor() {
		return this.transaction.hasNoSuccessor();
	}

}
