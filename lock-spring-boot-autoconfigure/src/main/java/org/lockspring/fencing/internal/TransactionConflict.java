package org.lockspring.fencing.internal;

/**
 * Marks the exception of a statement of the library that finds the caller's transaction
 * behind another holder: its snapshot is too old, it has lost a deadlock, or a claim that
 * it relied on was undone. The transaction has committed nothing, and can succeed if it
 * starts over.
 */
public interface TransactionConflict {

	/** The remedy for an old snapshot or a deadlock in a SQL database. */
	String REMEDY = "Retry the whole transaction. To avoid this, acquire all locks at once, before the transaction "
			+ "begins. To avoid only an old snapshot, use the isolation level READ COMMITTED (Isolation.READ_COMMITTED)";

	/** Return the advice with which the message ends. */
	default String remedy() {
		return REMEDY;
	}

}
