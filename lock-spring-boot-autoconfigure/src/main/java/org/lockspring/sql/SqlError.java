package org.lockspring.sql;

/**
 * The kinds of error that the library handles. Later versions may add constants.
 *
 * @since 0.1.0
 */
public enum SqlError {

	/**
	 * The statement has stopped waiting for a row that another transaction has locked.
	 */
	BLOCKED,

	/** A deadlock, or the row has changed since the snapshot. */
	CONFLICT,

	/** A row with the same key exists. */
	DUPLICATE_KEY,

	/** A number does not fit its column. */
	OUT_OF_RANGE,

	/** The table does not exist. */
	MISSING_TABLE,

	/** The user lacks a privilege. */
	DENIED,

	/** An earlier error has aborted the transaction. */
	ABORTED,

	/** Any other error. */
	OTHER

}
