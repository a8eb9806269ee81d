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

}
