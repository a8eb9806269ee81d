package org.lockspring.transaction.internal;

import java.util.function.BooleanSupplier;

/**
 * The claim of an open transaction. {@link #run} repeats it on that transaction's
 * connection, and so disturbs the application's streams and statements there.
 */
public interface OpenClaim extends Runnable {

	/**
	 * Ask the database whether the claim is in force, in the calling thread's
	 * transaction. That must be another one than the claim's.
	 * @param confirmed asks the lock store, if the database cannot rule out that it is
	 * rolling the claim back
	 * @throws org.lockspring.LockUnavailableException if neither confirms the claim
	 */
	ClaimStatus ask(BooleanSupplier confirmed);

	/**
	 * Return whether the isolation level is above READ COMMITTED. Only for the thread of
	 * the transaction, while it is the current one. May ask the database.
	 */
	boolean keepsSnapshot();

}
