package org.lockspring.transaction.internal;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * The part of a {@link TransactionState} that exists only if a successor may end the
 * transaction.
 */
public final class TerminationState {

	private final TerminableTransaction transaction;

	/** The exception for the caller if a successor has ended the transaction. */
	private @Nullable RuntimeException termination;

	/** Whether no other transaction has begun since this one was last suspended. */
	private boolean suspendedAlone;

	private @Nullable Runnable afterSuspensionAlone;

	TerminationState(TerminableTransaction transaction) {
		this.transaction = transaction;
	}

	/**
	 * Let successors end one of the thread's transactions.
	 * @param which selects the transaction
	 * @param factory is called once for each transaction
	 * @return empty if the library would not learn of the transaction's end
	 */
	public static Optional<TerminableTransaction> terminable(Predicate<TransactionStatus> which,
			Supplier<TerminableTransaction> factory) {
		for (TransactionState state = TransactionState.innermost(); state != null; state = state.outer()) {
			if (state.isOpenAnd(which)) {
				return Optional.of(state.makeTerminable(factory).transaction);
			}
		}
		return Optional.empty();
	}

	/**
	 * Return a check whether the thread's innermost transaction is over, including its
	 * callbacks. It is reliable in
	 * {@link TerminableTransaction#betweenInnerTransactions()}.
	 * @return empty unless that transaction lies inside the given one
	 */
	public static Optional<BooleanSupplier> endOfInner(TerminableTransaction outer) {
		TransactionState inner = TransactionState.innermost();
		if (inner == null) {
			return Optional.empty();
		}
		for (TransactionState state = inner.outer(); state != null; state = state.outer()) {
			TerminationState found = state.terminable();
			if (found != null && state.isOpenAnd((status) -> found.transaction.equals(outer))) {
				return Optional.of(inner::isCleanedUp);
			}
		}
		return Optional.empty();
	}

	/**
	 * If successors may end the innermost transaction, run an action whenever it resumes
	 * after code that has begun no transaction. Only the first action is kept.
	 */
	public static void afterSuspensionAlone(Runnable action) {
		innermost().filter((state) -> state.afterSuspensionAlone == null)
			.ifPresent((state) -> state.afterSuspensionAlone = action);
	}

	/**
	 * Return the exception for the caller of the transaction that has just completed, if
	 * it has lost both its connection and a lock.
	 */
	public static Optional<RuntimeException> termination() {
		return innermost().map((state) -> state.termination);
	}

	private static Optional<TerminationState> innermost() {
		return Optional.ofNullable(TransactionState.innermost()).map(TransactionState::terminable);
	}

	/** Note that a new transaction is about to begin. */
	public static void beginning() {
		innermost().ifPresent((state) -> state.suspendedAlone = false);
		betweenInnerTransactions();
	}

	static void betweenInnerTransactions() {
		for (TransactionState state = TransactionState.innermost(); state != null; state = state.outer()) {
			TerminationState found = state.terminable();
			if (found != null) {
				found.transaction.betweenInnerTransactions();
			}
		}
	}

	void suspended() {
		this.suspendedAlone = true;
	}

	void resumed() {
		if (this.suspendedAlone && this.afterSuspensionAlone != null) {
			this.afterSuspensionAlone.run();
		}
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
		this.termination = this.transaction.findLoss(reported == TransactionSynchronization.STATUS_UNKNOWN)
			.map((lost) -> lost.disconnected(committing))
			.orElse(null);
		if (this.termination == null) {
			return reported;
		}
		return committing ? TransactionSynchronization.STATUS_UNKNOWN : TransactionSynchronization.STATUS_ROLLED_BACK;
	}

	/** Note that the callbacks have ended, and return the {@link #termination()}. */
	@Nullable RuntimeException ended() {
		this.transaction.beforeConnectionReturns();
		return this.termination;
	}

}
