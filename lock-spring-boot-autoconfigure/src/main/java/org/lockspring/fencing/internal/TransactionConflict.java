package org.lockspring.fencing.internal;

/**
 * Marks the exception of a statement of the library that finds the caller's transaction
 * behind another holder: its snapshot is too old, or it has lost a deadlock. The
 * transaction has committed nothing, and can succeed if it starts over.
 */
public interface TransactionConflict {

	/** The remedy for an old snapshot or a deadlock in a SQL database. */
	String REMEDY = "Retry the whole transaction. To avoid this, acquire all locks at once, before the transaction "
			+ "begins. To avoid only an old snapshot, use the isolation level READ COMMITTED (Isolation.READ_COMMITTED)";

}
