package org.lockspring.transaction.internal;

/** The lease behind a claim, for a guard that ends stale transactions. */
public interface Claimant {

	/** Return whether the lease is valid, as far as this process knows. */
	boolean isValid();

	/** Return whether the lease is valid, and the store confirms that. Blocks. */
	boolean isConfirmed();

	/** Note that the claim has ended the transaction of an older holder. */
	void endedStaleTransaction();

	/**
	 * Give the lease up, because the connection of its own transaction has ended.
	 * @param committing whether the commit may have reached the database
	 * @return the exception for the transaction's caller
	 */
	RuntimeException disconnected(boolean committing);

}
