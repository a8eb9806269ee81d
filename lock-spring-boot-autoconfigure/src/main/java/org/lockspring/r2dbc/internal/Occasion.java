package org.lockspring.r2dbc.internal;

/** Why a token is claimed, which decides what the claim must expect. */
enum Occasion {

	/** The connection has read nothing, and its transaction may have its own timeout. */
	FIRST,

	/**
	 * As {@link #FIRST}, at the start of a transaction, where no client limits the wait.
	 */
	BEGINNING,

	/** As {@link #BEGINNING}, in place of the claim before the critical section. */
	SOLE,

	/** A lock is acquired inside a transaction, which may have read data. */
	ENTERING,

	/** A rollback has undone the claim. */
	RESTORING,

	/** The transaction has locked the row, unless the database has rolled it back. */
	REPEATING

}
