package org.lockspring.transaction.internal;

import java.util.ArrayList;
import java.util.List;

import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Callbacks that Spring would call one after the other, as one synchronization. They take
 * part only in the completion, and not in a suspension, a savepoint or a flush.
 */
class CallbackGroup implements OwnCallback {

	private final List<TransactionSynchronization> callbacks = new ArrayList<>(2);

	void add(TransactionSynchronization callback) {
		this.callbacks.add(callback);
	}

	@Override
	public void beforeCommit(boolean readOnly) {
		List.copyOf(this.callbacks).forEach((callback) -> callback.beforeCommit(readOnly));
	}

	@Override
	public void beforeCompletion() {
		this.callbacks.forEach(TransactionSynchronization::beforeCompletion);
	}

	@Override
	public void afterCommit() {
		this.callbacks.forEach(TransactionSynchronization::afterCommit);
	}

	@Override
	public void afterCompletion(int status) {
		TransactionSynchronizationUtils.invokeAfterCompletion(this.callbacks, status);
	}

	/** A group with the highest precedence. */
	static final class First extends CallbackGroup implements PriorityOrdered {

		@Override
		public int getOrder() {
			return Ordered.HIGHEST_PRECEDENCE;
		}

	}

}
