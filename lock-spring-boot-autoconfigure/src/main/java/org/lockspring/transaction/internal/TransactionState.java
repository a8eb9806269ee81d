package org.lockspring.transaction.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.internal.ManagedLease;

import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The state of a blocking transaction: whether it is open, committing or completed, and
 * under which locks it commits. Spring reports a transaction as active until its
 * callbacks have returned, and lets their code join it, so leases, guards, the
 * 'transaction' backend and {@code once} ask here instead.
 * <p>
 * The transaction fence passes on the events of each manager. The transaction of a
 * manager without that listener counts as open for as long as Spring says so.
 */
public final class TransactionState implements OwnCallback, PriorityOrdered {

	private static final ThreadLocal<@Nullable TransactionState> innermost = new ThreadLocal<>();

	/** {@code null} if the manager has no listeners. */
	private final @Nullable TransactionStatus status;

	/** {@code null} if the manager has no synchronization. */
	private final @Nullable TransactionCallbacks callbacks;

	private final @Nullable TransactionState outer = innermost();

	private final long begin = System.nanoTime();

	/** The locks under which the transaction writes, until its outcome is known. */
	private final List<Writer> writers = new ArrayList<>(2);

	private final List<Runnable> checks = new ArrayList<>(0);

	private final Map<Object, Boolean> answers = new HashMap<>(2);

	private Phase phase = Phase.OPEN;

	private boolean beginning;

	private boolean committed;

	/** Unlike {@link #committed}, this outlasts the after-commit callbacks. */
	private boolean succeeded;

	private boolean lockedInCallback;

	/** The latest failure of a lock in an after-commit callback. */
	private @Nullable RuntimeException callbackFailure;

	/** {@code null} unless a successor may end the transaction. */
	private @Nullable TerminationState terminable;

	/** What has stayed bound during a call that must not join this transaction. */
	private List<Object> callerResources = List.of();

	private TransactionState(@Nullable TransactionStatus status) {
		this.status = status;
		this.callbacks = TransactionSynchronizationManager.isSynchronizationActive() ? TransactionCallbacks.search()
				: null;
		if (this.callbacks != null) {
			TransactionSynchronizationManager.registerSynchronization(this);
		}
	}

	// The events of a manager

	/** Note a new transaction, which is no savepoint. */
	public static void begun(TransactionStatus status) {
		innermost.set(new TransactionState(status));
		TransactionWatcher watcher = TransactionWatcher.ofThread();
		if (watcher != null) {
			watcher.begun(status);
		}
	}

	/** Run the first statements of the transaction that has just {@link #begun}. */
	public static void runFirst(Runnable statements) {
		TransactionState state = Objects.requireNonNull(innermost());
		state.beginning = true;
		try {
			statements.run();
		}
		finally {
			state.beginning = false;
		}
	}

	/** Run the last checks of a transaction, and note that it has passed them. */
	public static void committing(TransactionExecution transaction) {
		of(transaction).ifPresent((state) -> {
			// A check can add another
			for (int i = 0; i < state.checks.size(); i++) {
				state.checks.get(i).run();
			}
			state.phase = Phase.COMMITTING;
		});
	}

	/**
	 * Note that a transaction and its callbacks have ended.
	 * @param outcome a status of {@link TransactionSynchronization}
	 * @return its {@link TerminationState#termination()}
	 */
	public static Optional<RuntimeException> ended(TransactionExecution transaction, int outcome) {
		return of(transaction).map((state) -> {
			// Two managers can share one list of callbacks, which ends with the outer one
			state.afterCompletion(outcome);
			innermost.set(state.outer);
			return (state.terminable != null) ? state.terminable.ended() : null;
		});
	}

	private static Optional<TransactionState> of(TransactionExecution transaction) {
		return Optional.ofNullable(innermost()).filter((state) -> transaction.equals(state.status));
	}

	static @Nullable TransactionState innermost() {
		TransactionState state = innermost.get();
		// The exception of another listener may have hidden the end
		while (state != null && state.isCleanedUp()) {
			state = state.outer;
			innermost.set(state);
		}
		return state;
	}

	boolean isCleanedUp() {
		return this.status != null && this.status.isCompleted();
	}

	/** Return the innermost state, unless its transaction is suspended. */
	private static Optional<TransactionState> current() {
		return Optional.ofNullable(innermost())
			.filter((state) -> TransactionCallbacks.current()
				.map((active) -> active.equals(state.callbacks))
				.orElse(state.callbacks == null));
	}

	// Phases

	/** Return whether the thread has a transaction that does not commit yet. */
	public static boolean isOpen() {
		return TransactionSynchronizationManager.isActualTransactionActive()
				&& TransactionSynchronizationManager.isSynchronizationActive() && !isEnding();
	}

	/** Return whether the innermost transaction's own code has not run yet. */
	public static boolean isBeginning() {
		TransactionState state = innermost();
		return state != null && state.beginning;
	}

	static boolean isInsideAnother() {
		TransactionState state = innermost();
		return state != null && state.outer != null;
	}

	/** Return whether the innermost transaction commits, or runs its callbacks. */
	public static boolean isEnding() {
		TransactionState state = innermost();
		return state != null && state.phase != Phase.OPEN;
	}

	/** Return whether the innermost transaction has completed, and runs its callbacks. */
	public static boolean isCompleted() {
		TransactionState state = innermost();
		return state != null && state.phase == Phase.COMPLETED;
	}

	/**
	 * Return whether the thread has a transaction whose end the library will learn of.
	 */
	public static boolean isFollowed() {
		return innermost() != null || TransactionCallbacks.current()
			.filter((callbacks) -> callbacks.hasState(TransactionState.class))
			.isPresent();
	}

	/** Return whether the thread runs a callback of a transaction that has committed. */
	public static boolean isAfterCommit() {
		return !statuses((state) -> state.succeeded).isEmpty();
	}

	/** Return whether the thread has an open transaction that is not read-only. */
	public static boolean canWrite() {
		return isOpen() && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
	}

	/**
	 * Return the thread's transactions that have completed and run their callbacks,
	 * innermost first. Their resources are still bound, unless they are suspended.
	 */
	public static List<TransactionStatus> completed() {
		return statuses((state) -> state.phase == Phase.COMPLETED);
	}

	/**
	 * Return the thread's read-only transactions, also those around a transaction of
	 * another manager. Not every driver and pool remembers that flag of a connection.
	 */
	public static List<TransactionStatus> readOnly() {
		return statuses((state) -> state.status != null && state.status.isReadOnly());
	}

	private static List<TransactionStatus> statuses(Predicate<TransactionState> condition) {
		List<TransactionStatus> found = new ArrayList<>(0);
		for (TransactionState state = innermost(); state != null; state = state.outer) {
			if (state.status != null && !state.isCleanedUp() && condition.test(state)) {
				found.add(state.status);
			}
		}
		return found;
	}

	/**
	 * Answer a question whose answer holds for the whole current transaction. Without a
	 * {@link #status()}, it is asked each time.
	 */
	public static boolean askOnce(Object question, BooleanSupplier ask) {
		Map<Object, Boolean> known = current().map((state) -> state.answers).orElseGet(HashMap::new);
		// Not with computeIfAbsent, because one question can lead to another
		Boolean answer = known.get(question);
		if (answer == null) {
			answer = ask.getAsBoolean();
			known.put(question, answer);
		}
		return answer;
	}

	/** As {@link #askOnce}, for a question whose answer can still become true. */
	public static boolean askUntilTrue(Object question, BooleanSupplier ask) {
		boolean answer = askOnce(question, ask);
		current().ifPresent((state) -> state.answers.remove(question, false));
		return answer;
	}

	/**
	 * Add a check that follows the callbacks of the current transaction, which must have
	 * a {@link #status()}. Its exception rolls the transaction back.
	 */
	public static void checkLast(Runnable check) {
		List<Runnable> checks = current().orElseThrow().checks;
		if (!checks.contains(check)) {
			checks.add(check);
		}
	}

	/** Return the status of the current transaction, if its manager has listeners. */
	public static Optional<TransactionStatus> status() {
		return current().map((state) -> state.status);
	}

	/**
	 * Return whether the current transaction is known to have begun after a
	 * {@link System#nanoTime()}.
	 */
	public static boolean beganAfter(long time) {
		return current().filter((state) -> state.begin - time > 0).isPresent();
	}

	// Calls that do not join

	/**
	 * Note that the resources that are still bound belong to the caller of a method with
	 * {@code joinTransaction = false}. The method's manager has suspended only its own.
	 * @return undoes this after the call
	 */
	public static Runnable leaveToCaller() {
		TransactionState caller = innermost();
		if (caller == null) {
			return () -> {
			};
		}
		List<Object> before = caller.callerResources;
		caller.callerResources = List.copyOf(TransactionSynchronizationManager.getResourceMap().values());
		return () -> caller.callerResources = before;
	}

	/**
	 * Return whether the resource that is bound to a key was {@linkplain #leaveToCaller
	 * left to a caller}. A claim there would outlast its lock, and block the next holder.
	 */
	public static boolean isLeftToCaller(Object key) {
		for (TransactionState state = innermost(); state != null; state = state.outer) {
			if (state.callerResources.stream()
				.anyMatch((resource) -> resource.equals(TransactionSynchronizationManager.getResource(key)))) {
				return true;
			}
		}
		return false;
	}

	/** Return the resources that were left to callers whose transactions can write. */
	public static List<Object> writableResourcesOfCallers() {
		List<Object> found = new ArrayList<>(0);
		for (TransactionState state = innermost(); state != null; state = state.outer) {
			if (state.isOpenAnd((status) -> !status.isReadOnly())) {
				found.addAll(state.callerResources);
			}
		}
		return found;
	}

	// For TerminationState

	@Nullable TransactionState outer() {
		return this.outer;
	}

	boolean isOpenAnd(Predicate<TransactionStatus> condition) {
		return this.status != null && this.phase == Phase.OPEN && condition.test(this.status);
	}

	@Nullable TerminationState terminable() {
		return this.terminable;
	}

	TerminationState makeTerminable(Supplier<TerminableTransaction> factory) {
		if (this.terminable == null) {
			this.terminable = new TerminationState(factory.get());
		}
		return this.terminable;
	}

	// Locks

	/**
	 * Note that a lease begins, and return whether that is in a callback of the
	 * transaction.
	 */
	public static boolean lockInCallback() {
		TransactionState state = innermost();
		if (state != null && state.phase != Phase.OPEN) {
			state.lockedInCallback = true;
		}
		return isLockedInCallback();
	}

	public static boolean isLockedInCallback() {
		TransactionState state = innermost();
		return state != null && state.lockedInCallback;
	}

	/**
	 * Count the commit of the current transaction for a lock, even if the lock's critical
	 * section has ended by then.
	 * @param fenced whether the critical section consists of this transaction, and a
	 * guard checks the fencing token in it
	 */
	public static void writesUnder(ManagedLease lease, boolean fenced) {
		current()
			.or(() -> TransactionCallbacks.current()
				.map((callbacks) -> callbacks.state(TransactionState.class, () -> new TransactionState(null))))
			.ifPresent((state) -> state.writers.add(new Writer(lease, fenced)));
	}

	/**
	 * Note the failure of a lock. If it leaves an after-commit callback, it reaches the
	 * caller of the commit, who must not retry. A retry inside the callback is harmless.
	 */
	public static void lockFailed(RuntimeException failure) {
		for (TransactionState state = innermost(); state != null; state = state.outer) {
			if (state.committed) {
				state.callbackFailure = failure;
			}
		}
	}

	@Override
	public int getOrder() {
		return Ordered.HIGHEST_PRECEDENCE;
	}

	@Override
	public void suspend() {
		if (this.terminable != null && this.phase == Phase.OPEN) {
			this.terminable.suspended();
		}
	}

	@Override
	public void resume() {
		TerminationState.betweenInnerTransactions();
		if (this.terminable != null && this.phase == Phase.OPEN) {
			this.terminable.resumed();
		}
	}

	@Override
	public void afterCommit() {
		this.phase = Phase.COMPLETED;
		this.committed = this.status != null && !this.status.isReadOnly();
		if (this.committed) {
			this.succeeded = true;
			TransactionWatcher watcher = TransactionWatcher.ofThread();
			if (watcher != null) {
				watcher.committed();
			}
		}
		if (this.terminable != null) {
			this.terminable.committed();
		}
	}

	@Override
	public void afterCompletion(int reported) {
		int outcome = (this.terminable == null || this.phase == Phase.COMPLETED) ? reported
				: this.terminable.actualOutcome(reported, this.phase == Phase.COMMITTING);
		this.phase = Phase.COMPLETED;
		if (outcome != STATUS_ROLLED_BACK) {
			this.writers.forEach((writer) -> writer.lease().committed(outcome == STATUS_COMMITTED && writer.fenced()));
		}
		this.writers.clear();
		if (this.callbackFailure != null && new RetryableLockFailures().test(this.callbackFailure)) {
			this.callbackFailure
				.addSuppressed(new LockOutcomeUnknownException("Do not repeat the call", new IllegalStateException(
						"The transaction has committed, and only one of its callbacks has failed")));
		}
		this.callbackFailure = null;
		this.committed = false;
	}

	private enum Phase {

		OPEN, COMMITTING, COMPLETED

	}

	private record Writer(ManagedLease lease, boolean fenced) {
	}

}
