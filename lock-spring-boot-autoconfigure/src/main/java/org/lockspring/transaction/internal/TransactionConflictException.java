package org.lockspring.transaction.internal;

import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.internal.TransactionConflict;

import org.springframework.dao.CannotAcquireLockException;

/** The {@link TransactionConflict} of a blocking transaction. */
public final class TransactionConflictException extends CannotAcquireLockException implements TransactionConflict {

	private final String problem;

	private final String remedy;

	/** Create an exception with the {@link #REMEDY} for a SQL database. */
	public TransactionConflictException(String problem) {
		this(problem, REMEDY, null);
	}

	/**
	 * Create an exception.
	 * @param problem one or more sentences without the last period
	 */
	public TransactionConflictException(String problem, String remedy, @Nullable Throwable cause) {
		super(problem + ". " + remedy, cause);
		this.problem = problem;
		this.remedy = remedy;
	}

	@Override
	public String remedy() {
		return this.remedy;
	}

	/**
	 * Return whether the library has found the conflict. Unlike after an error of the
	 * database, the transaction is still open, and repeating the statement cannot help.
	 */
	public boolean isRefusal() {
		return getCause() == null;
	}

	public TransactionConflictException withRemedy(String remedy) {
		return new TransactionConflictException(this.problem, remedy, getCause());
	}

}
