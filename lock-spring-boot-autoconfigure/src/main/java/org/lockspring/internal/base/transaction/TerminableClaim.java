package org.lockspring.internal.base.transaction;

import org.lockspring.internal.transaction.OpenClaim;

/**
 * The claim of a {@link TerminableTransaction}. Another transaction that commits under it
 * must first keep successors from ending it, and then repeat it. Otherwise, a successor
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
	 * Return whether every successor will see the mark that has just been set. One may
	 * have looked already, or look in another database.
	 */
	boolean isMarkSeen();

	/**
	 * Repeat the claim as {@link #run}, and exempt its transaction from termination
	 * unless a mark protects it.
	 * @param marked whether successors see the mark of the committing transaction
	 */
	void repeat(boolean marked);

	/** Return whether the store confirms every lease for which it could be ended. */
	boolean hasNoSuccessor();

	/** Return whether a statement has found its connection ended. */
	boolean isDisconnected();

}
