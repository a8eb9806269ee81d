package org.lockspring.transaction.internal;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.TransactionSynchronization;

/**
 * The part of a {@link TrackedTransaction} that exists only if a successor may end the
 * transaction.
 */
final class TerminationState {

	private final TerminableTransaction transaction;

	private @Nullable RuntimeException termination;

	TerminationState(TerminableTransaction transaction) {
		this.transaction = transaction;
	}

	TerminableTransaction transaction() {
		return this.transaction;
	}

	/** Return the exception for the caller if a successor has ended the transaction. */
	@Nullable RuntimeException termination() {
		return this.termination;
	}

	void committed() {
		this.transaction.committed();
	}

	/**
	 * Correct Spring's outcome for a transaction that a successor has ended. Spring takes
	 * a failed rollback for unknown, and with JPA a failed commit for a rollback.
	 */
	int actualOutcome(int reported, boolean committing) {
		if (reported == TransactionSynchronization.STATUS_COMMITTED) {
			return reported;
		}
		boolean sent = committing && this.transaction.mayHaveSentCommit();
		this.termination = this.transaction.findLoss(reported == TransactionSynchronization.STATUS_UNKNOWN)
			.map((lost) -> lost.disconnected(sent))
			.orElse(null);
		if (this.termination == null) {
			return reported;
		}
		return sent ? TransactionSynchronization.STATUS_UNKNOWN : TransactionSynchronization.STATUS_ROLLED_BACK;
	}

	/** Note that the callbacks have ended, and return the {@link #termination()}. */
	@Nullable RuntimeException ended() {
		this.transaction.beforeConnectionReturns();
		return this.termination;
	}

}
