package org.lockspring.internal.base.transaction;

import org.lockspring.internal.base.failure.TransactionConflict;

import org.springframework.dao.CannotAcquireLockException;

/** The {@link TransactionConflict} of a blocking transaction. */
public final class TransactionConflictException extends CannotAcquireLockException implements TransactionConflict {

	public TransactionConflictException(String message) {
		super(message);
	}

	public TransactionConflictException(String message, Throwable cause) {
		super(message, cause);
	}

}
