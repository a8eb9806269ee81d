package org.lockspring.messaging.internal;

import java.util.ArrayDeque;
import java.util.Deque;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/** The open transactions that have begun during a delivery, the innermost first. */
final class BegunTransactions {

	private final Deque<TransactionStatus> open = new ArrayDeque<>(2);

	void add(TransactionStatus status) {
		this.open.removeIf(TransactionStatus::isCompleted);
		this.open.push(status);
	}

	@Nullable TransactionStatus innermost() {
		this.open.removeIf(TransactionStatus::isCompleted);
		return this.open.peek();
	}

	/**
	 * Let the transaction of the running method roll back without an exception, unless it
	 * is that of its caller.
	 */
	void rollBackUnless(@Nullable TransactionStatus callers) {
		TransactionStatus current = TransactionAspectSupport.currentTransactionStatus();
		// With the 'transaction' backend, the method has joined the lock's transaction
		TransactionStatus begun = current.isNewTransaction() ? current : innermost();
		if (begun != null && !begun.equals(callers)) {
			current.setRollbackOnly();
			begun.setRollbackOnly();
		}
	}

}
