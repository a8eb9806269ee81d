package org.lockspring.transaction;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Rolls back a transaction whose claim has failed, so that its code does not run. Without
 * this listener, the transaction fails only when it commits.
 */
record RefusedTransactions(PlatformTransactionManager manager) implements TransactionExecutionListener {

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable beginFailure) {
		// After an exception, the manager would resume suspended resources a second time
		if (transaction instanceof DefaultTransactionStatus status && status.getSuspendedResources() == null) {
			FencedLeases.in(transaction).flatMap(FencedLease::refusal).findFirst().ifPresent((refusal) -> {
				try {
					this.manager.rollback(status);
				}
				catch (RuntimeException ex) {
					refusal.addSuppressed(ex);
				}
				throw refusal;
			});
		}
	}

}
