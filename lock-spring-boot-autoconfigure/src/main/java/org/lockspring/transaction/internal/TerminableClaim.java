package org.lockspring.transaction.internal;

import java.util.function.BooleanSupplier;

import org.lockspring.LockLease;

/**
 * The claim of a {@link TerminableTransaction}. Another transaction that commits under it
 * must first keep successors from ending it, and then verify it. Otherwise, a successor
 * could read before that commit, and write after it.
 */
public interface TerminableClaim extends OpenClaim {

	/**
	 * Mark the thread's transaction as a borrower of this claim. Successors then end this
	 * claim's transaction only after the marked one.
	 * @return {@code false} if the mark could not be set
	 */
	boolean markBorrower(Claimant claimant);

	/**
	 * Return whether every successor in the thread's database will see the mark that has
	 * just been set. One may have looked already.
	 */
	boolean passGate();

	/** Return whether the thread's transaction is known to use the claim's database. */
	boolean isInSameDatabase();

	/**
	 * Exempt the claim's transaction from termination with a connection of the library,
	 * at least until the callbacks of the thread's transaction are over.
	 * @param confirmed as for {@link #ask}
	 * @return {@code false} unless the claim is exempt, and in force
	 */
	boolean exemptFromOutside(BooleanSupplier confirmed);

	/** Report that the thread's callbacks will run without an exemption. */
	void reportUnprotectedCallbacks(LockLease lease);

	/**
	 * Repeat the claim as {@link #run}, and exempt its transaction from termination
	 * unless a mark protects it.
	 * @param marked whether successors see the mark of the committing transaction
	 */
	void repeat(boolean marked);

	/** Return whether the store confirms every lease for which it could be ended. */
	boolean hasNoSuccessor();

	/**
	 * Return whether its connection has ended.
	 * @param ask whether to find out on that connection, if no statement has yet
	 */
	boolean isDisconnected(boolean ask);

}
