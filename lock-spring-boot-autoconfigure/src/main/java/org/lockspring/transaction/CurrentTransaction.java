package org.lockspring.transaction;

import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The transaction on the current thread. Spring reports it as active until its callbacks
 * have returned, and lets their code join it, so this class follows its phases.
 */
final class CurrentTransaction implements TransactionSynchronization, PriorityOrdered {

	private static final ThreadLocal<@Nullable CurrentTransaction> innermost = new ThreadLocal<>();

	private final TransactionStatus status;

	private final TransactionCallbacks callbacks = TransactionCallbacks.search();

	private final @Nullable CurrentTransaction outer = get();

	private final long begin = System.nanoTime();

	private boolean completing;

	private boolean lockedInCallback;

	private CurrentTransaction(TransactionStatus status) {
		this.status = status;
	}

	static void begun(TransactionStatus status) {
		if (TransactionSynchronizationManager.isSynchronizationActive()) {
			CurrentTransaction begun = new CurrentTransaction(status);
			TransactionSynchronizationManager.registerSynchronization(begun);
			innermost.set(begun);
		}
	}

	static void ended(TransactionExecution transaction) {
		CurrentTransaction current = get();
		if (current != null && current.status.equals(transaction)) {
			current.remove();
		}
	}

	private static @Nullable CurrentTransaction get() {
		CurrentTransaction current = innermost.get();
		// The exception of another listener may have hidden the end
		while (current != null && current.status.isCompleted()) {
			current.remove();
			current = current.outer;
		}
		return current;
	}

	private void remove() {
		TransactionSynchronizationManager.unbindResourceIfPossible(this.status);
		innermost.set(this.outer);
	}

	/** Return whether a transaction is open and does not commit yet. */
	static boolean isOpen() {
		return TransactionSynchronizationManager.isActualTransactionActive()
				&& TransactionSynchronizationManager.isSynchronizationActive() && !isCompleting();
	}

	/** Return whether a transaction commits, or runs its callbacks. */
	private static boolean isCompleting() {
		CurrentTransaction current = get();
		return current != null && current.completing;
	}

	/**
	 * Note that a lease begins, and return whether that is in a callback of the
	 * transaction.
	 */
	static boolean lockInCallback() {
		CurrentTransaction current = get();
		if (current != null && current.completing) {
			current.lockedInCallback = true;
		}
		return isLockedInCallback();
	}

	static boolean isLockedInCallback() {
		CurrentTransaction current = get();
		return current != null && current.lockedInCallback;
	}

	/** Return the status, unless the manager has no listeners. */
	static Optional<TransactionStatus> status() {
		return registered().map((current) -> current.status);
	}

	/**
	 * Return whether the transaction is known to have begun after a
	 * {@link System#nanoTime()}.
	 */
	static boolean beganAfter(long time) {
		return registered().filter((current) -> current.begin - time > 0).isPresent();
	}

	private static Optional<CurrentTransaction> registered() {
		return Optional.ofNullable(get())
			.filter((current) -> TransactionCallbacks.current().filter(current.callbacks::equals).isPresent());
	}

	/** Remember that the transaction is about to commit. */
	static void markCompleting(TransactionExecution transaction) {
		CurrentTransaction current = get();
		if (current != null && current.status.equals(transaction)) {
			current.completing = true;
		}
	}

	@Override
	public int getOrder() {
		return Ordered.HIGHEST_PRECEDENCE;
	}

	@Override
	public void afterCommit() {
		afterCompletion(STATUS_COMMITTED);
	}

	@Override
	public void afterCompletion(int outcome) {
		this.completing = true;
		// Tells the JDBC support which connection has no transaction any more
		if (!this.status.isCompleted() && !TransactionSynchronizationManager.hasResource(this.status)) {
			TransactionSynchronizationManager.bindResource(this.status, this);
		}
	}

}
