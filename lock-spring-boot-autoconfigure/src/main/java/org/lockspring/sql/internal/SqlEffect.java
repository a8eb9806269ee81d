package org.lockspring.sql.internal;

/** Something that a statement does, or may do, as far as its text shows. */
public enum SqlEffect {

	/** Needs more than the session's state. PostgreSQL takes its snapshot for that. */
	EVALUATES,

	/** Reads a table without locking its rows, and so from the snapshot. */
	QUERIES,

	/** Reads the catalog or checksums, for which InnoDB can take the snapshot. */
	INSPECTS,

	/** Changes rows. */
	WRITES,

	/** Calls a function that is not known to be harmless. It may read and write. */
	CALLS_FUNCTION,

	/** Is a procedure, a block, or unknown. It may read, write, and fail half done. */
	RUNS_PROGRAM,

	/** Is one of several statements in a text or a batch, of which some may fail. */
	SEVERAL,

	/** Is no query or DML, and so may change the settings of the session. */
	CONFIGURES,

	/** Commits the open transaction, or is not known to leave it open. */
	MAY_COMMIT,

	/** Ends the open transaction if it succeeds. */
	ENDS,

	/** Leaves a transaction open, of which the driver may not learn. */
	BEGINS,

	/** Is meant to begin or end a transaction, or to change auto-commit. */
	CONTROLS,

	/** Changes auto-commit, of which the driver may not learn. */
	SETS_AUTO_COMMIT,

	/** Chooses REPEATABLE READ for one transaction, which MySQL does not report. */
	SETS_REPEATABLE_READ,

	/** The same for any other isolation level. */
	SETS_OTHER_LEVEL

}
