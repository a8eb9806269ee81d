package org.lockspring.transaction.internal;

/** The resource's answer to a borrower about the claim of another transaction. */
public enum ClaimStatus {

	/** The claim is in force. */
	HELD,

	/** The transaction that made it has ended, or is being rolled back for good. */
	LOST,

	/**
	 * The claim may have been undone while its transaction goes on, as by a rollback to a
	 * savepoint. Only its repetition can tell.
	 */
	DOUBTFUL,

	/** The resource cannot tell another transaction about the claim. */
	NONE

}
