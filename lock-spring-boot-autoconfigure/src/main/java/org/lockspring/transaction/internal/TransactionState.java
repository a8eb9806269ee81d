package org.lockspring.transaction.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.ManagedLease;

import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The blocking transactions of one thread. Spring reports a transaction as active until
 * its callbacks have returned, and lets their code join it, so leases, guards, the
 * 'transaction' backend and {@code once} ask here instead.
 * <p>
 * The transaction fence passes on the events of each manager. The transaction of a
 * manager without that listener counts as open for as long as Spring says so.
 */
public final class TransactionState {

	/** Has a value only while one of its fields has, so none stays on a pooled thread. */
	private static final ThreadLocal<@Nullable TransactionState> bound = new ThreadLocal<>();

	private static final TrackedTransaction.Listener EVENTS = new Events();

	private @Nullable TrackedTransaction innermost;

	/** The result of the last search, until its list is suspended or has completed. */
	private @Nullable TransactionCallbacks callbacks;

	private @Nullable TransactionWatcher watcher;

	private TransactionState() {
	}

	/**
	 * Return the state of the calling thread. Do not keep it, because the thread's next
	 * transaction may get another object.
	 */
	public static TransactionState current() {
		return Objects.requireNonNullElseGet(bound.get(), TransactionState::new);
	}

	private void store() {
		if (this.innermost != null || this.callbacks != null || this.watcher != null) {
			bound.set(this);
		}
		else {
			bound.remove();
		}
	}

	// The events of a manager

	/** Note a new transaction, which is no savepoint. */
	public void begun(TransactionStatus status) {
		TrackedTransaction tracked = track(status);
		CurrentLock.leases().forEach(tracked::reliesOn);
		this.innermost = tracked;
		store();
		if (this.watcher != null) {
			this.watcher.begun(status);
		}
	}

	private TrackedTransaction track(@Nullable TransactionStatus status) {
		if (!TransactionSynchronizationManager.isSynchronizationActive()) {
			return new TrackedTransaction(status, innermost(), null, EVENTS);
		}
		TrackedTransaction tracked = new TrackedTransaction(status, innermost(), searchCallbacks(), EVENTS);
		TransactionSynchronizationManager.registerSynchronization(tracked);
		return tracked;
	}

	/** Run the first statements of the transaction that has just {@link #begun}. */
	public void runFirst(Runnable statements) {
		Objects.requireNonNull(innermost()).runFirst(statements);
	}

	/** Run the last checks of a transaction, and note that it has passed them. */
	public void committing(TransactionExecution transaction) {
		of(transaction).ifPresent(TrackedTransaction::committing);
	}

	/**
	 * Note that a transaction and its callbacks have ended.
	 * @param outcome a status of {@link TransactionSynchronization}
	 * @return its {@link Terminations#termination()}, or the exception of
	 * {@link #failCommit}
	 */
	public Optional<RuntimeException> ended(TransactionExecution transaction, int outcome) {
		return of(transaction).map((tracked) -> {
			// Two managers can share one list of callbacks, which ends with the outer one
			tracked.afterCompletion(outcome);
			this.innermost = tracked.outer();
			store();
			return tracked.ended();
		});
	}

	/** Let the commit of the innermost transaction throw, once its callbacks have run. */
	public void failCommit(RuntimeException failure) {
		Optional.ofNullable(innermost()).ifPresent((tracked) -> tracked.failCommit(failure));
	}

	/**
	 * Run a check right before the driver's commit, if the application sends statements
	 * until then, as JPA does. Flushing earlier would change the application's
	 * exceptions.
	 */
	public void repeatAfterFlush(Runnable check) {
		active().ifPresent((tracked) -> tracked.repeatAfterFlush(check));
	}

	/**
	 * Run those checks, because a connection is about to commit.
	 * @param lastStatement the {@link System#nanoTime} of the application's last one
	 * there
	 */
	public void flushed(long lastStatement) {
		TrackedTransaction tracked = innermost();
		if (tracked != null) {
			tracked.flushed(lastStatement);
		}
	}

	private Optional<TrackedTransaction> of(TransactionExecution transaction) {
		return Optional.ofNullable(innermost()).filter((tracked) -> transaction.equals(tracked.status()));
	}

	private @Nullable TrackedTransaction innermost() {
		// The exception of another listener may have hidden the end
		while (this.innermost != null && this.innermost.isCleanedUp()) {
			this.innermost = this.innermost.outer();
			store();
		}
		return this.innermost;
	}

	private boolean innermostIs(Predicate<TrackedTransaction> condition) {
		TrackedTransaction tracked = innermost();
		return tracked != null && condition.test(tracked);
	}

	/** Return the innermost transaction, unless it is suspended. */
	private Optional<TrackedTransaction> active() {
		return Optional.ofNullable(innermost()).filter((tracked) -> tracked.has(callbacks().orElse(null)));
	}

	// Callbacks, the watcher and successors

	/** Return the library's callbacks; empty if synchronization is not active. */
	public Optional<TransactionCallbacks> callbacks() {
		if (!TransactionSynchronizationManager.isSynchronizationActive()) {
			return Optional.empty();
		}
		return Optional
			.of((this.callbacks != null && !this.callbacks.isCompleted()) ? this.callbacks : searchCallbacks());
	}

	private TransactionCallbacks searchCallbacks() {
		TransactionCallbacks found = TransactionCallbacks.search(() -> current().forgetCallbacks());
		this.callbacks = found;
		store();
		return found;
	}

	private void forgetCallbacks() {
		this.callbacks = null;
		store();
	}

	public Optional<TransactionWatcher> watcher() {
		return Optional.ofNullable(this.watcher);
	}

	public void setWatcher(@Nullable TransactionWatcher watcher) {
		this.watcher = watcher;
		store();
	}

	/** Return the view for transactions that a successor may end. Do not keep it. */
	public Terminations terminations() {
		return new Terminations(innermost());
	}

	// Phases

	/** Return whether the thread has a transaction that does not commit yet. */
	public boolean isOpen() {
		return TransactionSynchronizationManager.isActualTransactionActive()
				&& TransactionSynchronizationManager.isSynchronizationActive() && !isEnding();
	}

	/** Return whether the innermost transaction's own code has not run yet. */
	public boolean isBeginning() {
		return innermostIs(TrackedTransaction::isBeginning);
	}

	boolean isInsideAnother() {
		return innermostIs((tracked) -> tracked.outer() != null);
	}

	/** Return whether the innermost transaction commits, or runs its callbacks. */
	public boolean isEnding() {
		return innermostIs(TrackedTransaction::isEnding);
	}

	/** Return whether the innermost transaction has completed, and runs its callbacks. */
	public boolean isCompleted() {
		return innermostIs(TrackedTransaction::isCompleted);
	}

	/**
	 * Return whether the thread has a transaction whose end the library will learn of.
	 */
	public boolean isFollowed() {
		return innermost() != null
				|| callbacks().filter((found) -> found.hasState(TrackedTransaction.class)).isPresent();
	}

	/** Return whether the thread has an open transaction that is not read-only. */
	public boolean canWrite() {
		return isOpen() && !isReadOnly();
	}

	/**
	 * Return whether the current transaction is read-only. Under a lock, Spring's flag
	 * may have been cleared, so that a router chooses the primary database.
	 */
	public boolean isReadOnly() {
		return TransactionSynchronizationManager.isCurrentTransactionReadOnly()
				|| (innermostIs(TrackedTransaction::isReadOnly) && active().isPresent());
	}

	/**
	 * Return the thread's transactions that have completed and run their callbacks,
	 * innermost first. Their resources are still bound, unless they are suspended.
	 */
	public List<TransactionStatus> completed() {
		return statuses(TrackedTransaction::isCompleted);
	}

	/**
	 * Return the thread's read-only transactions, also those around a transaction of
	 * another manager. Not every driver and pool remembers that flag of a connection.
	 */
	public List<TransactionStatus> readOnly() {
		return statuses(TrackedTransaction::isReadOnly);
	}

	private List<TransactionStatus> statuses(Predicate<TrackedTransaction> condition) {
		List<TransactionStatus> found = new ArrayList<>(0);
		for (TrackedTransaction tracked = innermost(); tracked != null; tracked = tracked.outer()) {
			TransactionStatus status = tracked.status();
			if (status != null && !tracked.isCleanedUp() && condition.test(tracked)) {
				found.add(status);
			}
		}
		return found;
	}

	/**
	 * Answer a question whose answer holds for the whole current transaction. Without a
	 * {@link #status()}, it is asked each time.
	 */
	public boolean askOnce(Object question, BooleanSupplier ask) {
		return active().map((tracked) -> tracked.askOnce(question, ask)).orElseGet(ask::getAsBoolean);
	}

	/** As {@link #askOnce}, for a question whose answer can still become true. */
	public boolean askUntilTrue(Object question, BooleanSupplier ask) {
		return active().map((tracked) -> tracked.askUntilTrue(question, ask)).orElseGet(ask::getAsBoolean);
	}

	/**
	 * Add a check that follows the callbacks of the current transaction, which must have
	 * a {@link #status()}. Its exception rolls the transaction back.
	 */
	public void checkLast(Runnable check) {
		active().orElseThrow().checkLast(check);
	}

	/** Return the status of the current transaction, if its manager has listeners. */
	public Optional<TransactionStatus> status() {
		return active().map(TrackedTransaction::status);
	}

	/**
	 * Return whether the current transaction is known to have begun after a
	 * {@link System#nanoTime()}.
	 */
	public boolean beganAfter(long time) {
		return active().filter((tracked) -> tracked.beganAfter(time)).isPresent();
	}

	// Calls that do not join

	/**
	 * Note that the resources that are still bound belong to the caller of a method with
	 * {@code joinTransaction = false}. The method's manager has suspended only its own.
	 * @param keys the keys of the call that the caller neither holds nor keeps
	 * @return undoes this after the call
	 */
	public Runnable leaveToCaller(Set<String> keys) {
		TrackedTransaction caller = innermost();
		if (caller == null) {
			return () -> {
			};
		}
		return caller.leaveToCaller(List.copyOf(TransactionSynchronizationManager.getResourceMap().values()), keys);
	}

	/**
	 * Return whether the resource that is bound to a key was {@linkplain #leaveToCaller
	 * left to a caller}. A claim there would outlast its lock, and block the next holder.
	 */
	public boolean isLeftToCaller(Object key) {
		for (TrackedTransaction tracked = innermost(); tracked != null; tracked = tracked.outer()) {
			if (tracked.callerResources()
				.stream()
				.anyMatch((resource) -> resource.equals(TransactionSynchronizationManager.getResource(key)))) {
				return true;
			}
		}
		return false;
	}

	/** Return the resources that were left to callers whose transactions can write. */
	public List<Object> writableResourcesOfCallers() {
		List<Object> found = new ArrayList<>(0);
		for (TrackedTransaction tracked = innermost(); tracked != null; tracked = tracked.outer()) {
			if (tracked.isOpenAnd((status) -> !status.isReadOnly())) {
				found.addAll(tracked.callerResources());
			}
		}
		return found;
	}

	/** Return whether the writes of a bound resource commit after a lease has ended. */
	public boolean commitsAfter(LockLease lease, Object resource) {
		for (TrackedTransaction tracked = innermost(); tracked != null; tracked = tracked.outer()) {
			if (tracked.outlives(lease.key(), resource)) {
				return true;
			}
		}
		return false;
	}

	// Locks

	/**
	 * Note that a lease begins, and return whether that is in a callback of the
	 * transaction.
	 */
	public boolean lockInCallback() {
		Optional.ofNullable(innermost()).ifPresent(TrackedTransaction::leaseBegins);
		return isLockedInCallback();
	}

	public boolean isLockedInCallback() {
		return innermostIs(TrackedTransaction::isLockedInCallback);
	}

	/**
	 * Count the commit of the current transaction for a lock, even if the lock's critical
	 * section has ended by then.
	 * @param fenced whether the critical section consists of this transaction, and a
	 * guard checks the fencing token in it
	 */
	public void writesUnder(ManagedLease lease, boolean fenced) {
		activeOrUntracked().ifPresent((tracked) -> tracked.writesUnder(lease, fenced));
	}

	/**
	 * Note that an EFFICIENCY lease enters the open transaction, which then does not
	 * commit if the lock is {@linkplain EfficiencyLeases known to be lost}.
	 */
	public void reliesOn(ManagedLease lease) {
		if (lease.mode() == LockMode.EFFICIENCY && canWrite()) {
			activeOrUntracked().ifPresent((tracked) -> tracked.reliesOn(lease));
		}
	}

	private Optional<TrackedTransaction> activeOrUntracked() {
		return active().or(() -> callbacks().map((found) -> found.state(TrackedTransaction.class, () -> track(null))));
	}

	/**
	 * Note the failure of a lock. If it leaves an after-commit callback, it reaches the
	 * caller of the commit, who must not retry. A retry inside the callback is harmless.
	 */
	public void lockFailed(RuntimeException failure) {
		for (TrackedTransaction tracked = innermost(); tracked != null; tracked = tracked.outer()) {
			tracked.lockFailed(failure);
		}
	}

	/** Looks the state up each time, because JTA may complete on another thread. */
	private static final class Events implements TrackedTransaction.Listener {

		@Override
		public void resumed() {
			current().terminations().betweenInnerTransactions();
		}

		@Override
		public void committed() {
			current().watcher().ifPresent(TransactionWatcher::committed);
		}

	}

}
