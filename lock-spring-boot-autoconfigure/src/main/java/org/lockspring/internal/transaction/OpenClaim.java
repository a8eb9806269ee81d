package org.lockspring.internal.transaction;

/** Repeats the claim of an open transaction, and knows how that transaction reads. */
public interface OpenClaim extends Runnable {

	/**
	 * Return whether the isolation level is above READ COMMITTED. Only for the thread of
	 * the transaction, while it is the current one. May ask the database.
	 */
	boolean keepsSnapshot();

}
