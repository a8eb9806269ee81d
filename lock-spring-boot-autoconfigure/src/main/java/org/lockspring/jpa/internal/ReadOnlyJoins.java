package org.lockspring.jpa.internal;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/**
 * Finds out whether the code that has joined a transaction declares itself read-only. The
 * declaration is only visible while an annotated method runs, so a join that is not
 * checked during that time counts as writing.
 */
final class ReadOnlyJoins {

	private final Set<TransactionStatus> readers = Collections.newSetFromMap(new IdentityHashMap<>());

	/** The scope around the transaction, which is current again during the commit. */
	private final @Nullable TransactionStatus caller = currentStatus();

	private int joins;

	void add() {
		this.joins++;
	}

	boolean areAllReadOnly() {
		TransactionStatus status = (this.readers.size() < this.joins) ? currentStatus() : null;
		// A read-only physical transaction belongs to another manager
		if (status != null && status.isReadOnly() && status.hasTransaction() && !status.equals(this.caller)
				&& !TransactionState.current().isReadOnly()) {
			this.readers.add(status);
		}
		return this.readers.size() == this.joins;
	}

	private static @Nullable TransactionStatus currentStatus() {
		try {
			return TransactionAspectSupport.currentTransactionStatus();
		}
		catch (NoTransactionException ex) {
			return null;
		}
	}

}
