package org.lockspring.transaction.internal;

/**
 * The writing transactions of one reactive call, which find this in their context. It
 * decides atomically between the cancellation of the call and its first commit.
 */
public final class WatchedCommits {

	private int open;

	private boolean committing;

	private boolean abandoned;

	/** Note that a transaction begins. */
	public synchronized void begin() {
		this.open++;
	}

	/** Note that a transaction is rolled back. */
	public synchronized void rollBack() {
		this.open--;
	}

	/** Return whether a transaction may commit. */
	public synchronized boolean commit() {
		this.committing = true;
		return !this.abandoned;
	}

	/** Return whether the call is in a transaction, and neither has nor will commit. */
	public synchronized boolean abandon() {
		this.abandoned |= this.open > 0 && !this.committing;
		return this.abandoned;
	}

}
