package org.lockspring.transaction.internal.fence;

import java.util.Optional;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Rolls back a transaction whose claim has failed, so that its code does not run. Without
 * this listener, the transaction fails only when it commits.
 * <p>
 * As the last listener, it also replaces the connection error of a transaction that a
 * successor has ended, and fails a commit that a successor may overwrite. An earlier one
 * would hide that end from the others.
 *
 * @param terminations returns the exception for such a transaction, once
 */
record RefusedTransactions(PlatformTransactionManager manager,
		Function<TransactionExecution, @Nullable RuntimeException> terminations)
		implements
			TransactionExecutionListener {

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable beginFailure) {
		// After an exception, the manager would resume suspended resources a second time
		if (transaction instanceof DefaultTransactionStatus status && status.getSuspendedResources() == null) {
			FencedLeases.in(transaction).flatMap(FencedLease::refusal).findFirst().ifPresent((refusal) -> {
				try {
					this.manager.rollback(status);
				}
				catch (LockLostException | LockOutcomeUnknownException ex) {
					throw ex;
				}
				catch (RuntimeException ex) {
					refusal.addSuppressed(ex);
				}
				throw refusal;
			});
		}
	}

	@Override
	public void afterCommit(TransactionExecution transaction, @Nullable Throwable commitFailure) {
		afterRollback(transaction, commitFailure);
	}

	@Override
	public void afterRollback(TransactionExecution transaction, @Nullable Throwable rollbackFailure) {
		RuntimeException lost = this.terminations.apply(transaction);
		if (lost != null) {
			Optional.ofNullable(rollbackFailure).ifPresent(lost::addSuppressed);
			throw lost;
		}
	}

}
