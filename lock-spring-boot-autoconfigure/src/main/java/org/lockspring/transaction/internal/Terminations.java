package org.lockspring.transaction.internal;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.TransactionStatus;

/** Those transactions of a thread that a successor may end. */
public final class Terminations {

	private final @Nullable TrackedTransaction innermost;

	Terminations(@Nullable TrackedTransaction innermost) {
		this.innermost = innermost;
	}

	/**
	 * Let successors end one of the thread's transactions.
	 * @param which selects the transaction
	 * @param factory is called once for each transaction
	 * @return empty if the library would not learn of the transaction's end
	 */
	public Optional<TerminableTransaction> terminable(Predicate<TransactionStatus> which,
			Supplier<TerminableTransaction> factory) {
		for (TrackedTransaction state = this.innermost; state != null; state = state.outer()) {
			if (state.isOpenAnd(which)) {
				return Optional.of(state.makeTerminable(factory).transaction());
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
	public Optional<BooleanSupplier> endOfInner(TerminableTransaction outer) {
		TrackedTransaction inner = this.innermost;
		if (inner == null) {
			return Optional.empty();
		}
		for (TrackedTransaction state = inner.outer(); state != null; state = state.outer()) {
			TerminationState found = state.terminable();
			if (found != null && state.isOpenAnd((status) -> found.transaction().equals(outer))) {
				return Optional.of(inner::isCleanedUp);
			}
		}
		return Optional.empty();
	}

	/**
	 * Return the exception for the caller of the transaction that has just completed, if
	 * it has lost both its connection and a lock.
	 */
	public Optional<RuntimeException> termination() {
		return innermost().map(TerminationState::termination);
	}

	private Optional<TerminationState> innermost() {
		return Optional.ofNullable(this.innermost).map(TrackedTransaction::terminable);
	}

	/** Note that a new transaction is about to begin, or an outer one resumes. */
	public void betweenInnerTransactions() {
		for (TrackedTransaction state = this.innermost; state != null; state = state.outer()) {
			TerminationState found = state.terminable();
			if (found != null) {
				found.transaction().betweenInnerTransactions();
			}
		}
	}

}
