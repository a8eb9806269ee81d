package org.lockspring.jdbc.internal.transaction;

/**
 * A transaction did not acquire its locks, and the critical section did not run.
 */
final class NotLockedException extends RuntimeException {

	/** How many transactions may fail with a conflict if the caller does not wait. */
	static final int MAX_CONFLICTS = 5;

	private final RuntimeException reason;

	private final Kind kind;

	private final boolean first;

	/**
	 * Create an exception.
	 * @param reason the exception for the caller
	 * @param first whether the transaction began with the lock
	 */
	NotLockedException(RuntimeException reason, Kind kind, boolean first) {
		super(reason);
		this.reason = reason;
		this.kind = kind;
		this.first = first;
	}

	RuntimeException reason() {
		return this.reason;
	}

	/** Return whether the transaction cannot continue without the lock. */
	boolean rollsBack() {
		return this.first || this.kind != Kind.BUSY;
	}

	Kind kind() {
		return this.kind;
	}

	/**
	 * Return whether the transaction began with the lock, so that another can try again.
	 */
	boolean isFirst() {
		return this.first;
	}

	enum Kind {

		/** Another transaction had the lock for too long. */
		BUSY,

		/** The database has refused the transaction in favor of another one. */
		CONFLICT,

		/** The database cannot execute the statement. */
		FAILED

	}

}
