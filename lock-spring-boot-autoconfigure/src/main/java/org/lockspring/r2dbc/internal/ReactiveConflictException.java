package org.lockspring.r2dbc.internal;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.internal.TransactionConflict;

/** The {@link TransactionConflict} of a reactive transaction. */
final class ReactiveConflictException extends LockUnavailableException implements TransactionConflict {

	ReactiveConflictException(String resource, @Nullable Throwable cause) {
		super("The transaction's snapshot is older than the last holder of '%s', or it has lost a deadlock. %s"
			.formatted(resource, REMEDY), cause, true);
	}

	private ReactiveConflictException(String message) {
		super(message, null, true);
	}

	/** Return the exception for an inner transaction whose outer one lost its claim. */
	static ReactiveConflictException undone(String resource) {
		return new ReactiveConflictException("An error has undone the outer transaction's claim of '" + resource
				+ "', so an older holder may have changed the data that this one has read. Retry it, or acquire the "
				+ "lock before the outer transaction begins");
	}

}
