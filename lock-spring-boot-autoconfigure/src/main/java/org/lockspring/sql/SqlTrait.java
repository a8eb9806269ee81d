package org.lockspring.sql;

/**
 * Behavior in which a database differs from the others. Later versions may add constants.
 *
 * @since 0.1.0
 */
public enum SqlTrait {

	/**
	 * After an error, a transaction accepts nothing but a rollback. It therefore cannot
	 * lose its row locks unnoticed.
	 */
	ABORTS_ON_ERROR,

	/**
	 * Locking a row that does not exist, or waiting for one whose insert is rolled back,
	 * keeps other transactions from inserting its neighbors.
	 */
	LOCKS_GAPS,

	/**
	 * A transaction takes its snapshot with its first plain query, and not with a write.
	 */
	SNAPSHOT_AT_FIRST_READ,

	/** The timeout of a statement stays on its connection, so none may be set. */
	KEEPS_QUERY_TIMEOUT,

	/** The dialect has never run on a server. The assumptions report says so. */
	UNTESTED

}
