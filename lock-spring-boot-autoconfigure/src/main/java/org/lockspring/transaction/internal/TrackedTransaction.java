package org.lockspring.transaction.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.internal.ManagedLease;

import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.TransactionStatus;

/**
 * One blocking transaction: whether it is open, committing or completed, and under which
 * locks it commits. It belongs to the {@link TransactionState} of its thread.
 */
final class TrackedTransaction implements OwnCallback, PriorityOrdered {

	/** {@code null} if the manager has no listeners. */
	private final @Nullable TransactionStatus status;

	private final @Nullable TrackedTransaction outer;

	/** {@code null} if the manager has no synchronization. */
	private final @Nullable TransactionCallbacks callbacks;

	private final Listener listener;

	private final long begin = System.nanoTime();

	/** The locks under which the transaction writes, until its outcome is known. */
	private final List<Writer> writers = new ArrayList<>(2);

	/** {@code null} while the transaction has worked under no lock. */
	private @Nullable EfficiencyLeases unfenced;

	private final List<Runnable> checks = new ArrayList<>(0);

	/** Checks that a later statement outdates, each with its {@link System#nanoTime}. */
	private final Map<Runnable, Long> repeatable = new LinkedHashMap<>();

	private final Map<Object, Boolean> answers = new HashMap<>(2);

	private Phase phase = Phase.OPEN;

	private boolean beginning;

	private boolean committed;

	private boolean lockedInCallback;

	/** The latest failure of a lock in an after-commit callback. */
	private @Nullable RuntimeException callbackFailure;

	/** {@code null} unless a successor may end the transaction. */
	private @Nullable TerminationState terminable;

	/** Replaces the outcome of the commit for its caller. */
	private @Nullable RuntimeException failure;

	/** The resources that stay bound during a call that must not join. */
	private List<Object> callerResources = List.of();

	/** The keys of that call which are released before this transaction commits. */
	private Set<String> unjoinedKeys = Set.of();

	TrackedTransaction(@Nullable TransactionStatus status, @Nullable TrackedTransaction outer,
			@Nullable TransactionCallbacks callbacks, Listener listener) {
		this.status = status;
		this.outer = outer;
		this.callbacks = callbacks;
		this.listener = listener;
	}

	@Nullable TransactionStatus status() {
		return this.status;
	}

	@Nullable TrackedTransaction outer() {
		return this.outer;
	}

	/** Return whether the transaction has this list of callbacks, or both are absent. */
	boolean has(@Nullable TransactionCallbacks callbacks) {
		return Objects.equals(this.callbacks, callbacks);
	}

	boolean beganAfter(long time) {
		return this.begin - time > 0;
	}

	// Phases

	void runFirst(Runnable statements) {
		this.beginning = true;
		try {
			statements.run();
		}
		finally {
			this.beginning = false;
		}
	}

	void checkLast(Runnable check) {
		if (!this.checks.contains(check)) {
			this.checks.add(check);
		}
	}

	void committing() {
		// A check can add another
		for (int i = 0; i < this.checks.size(); i++) {
			this.checks.get(i).run();
		}
		checkLeases();
		this.phase = Phase.COMMITTING;
	}

	void repeatAfterFlush(Runnable check) {
		this.repeatable.put(check, System.nanoTime());
	}

	void flushed(long lastStatement) {
		for (Map.Entry<Runnable, Long> check : this.repeatable.entrySet()) {
			if (this.phase == Phase.COMMITTING && lastStatement - check.getValue() > 0) {
				check.setValue(System.nanoTime());
				check.getKey().run();
			}
		}
	}

	private void checkLeases() {
		if (this.unfenced != null) {
			this.unfenced.check();
		}
	}

	boolean isBeginning() {
		return this.beginning;
	}

	boolean isOpenAnd(Predicate<TransactionStatus> condition) {
		return this.status != null && this.phase == Phase.OPEN && condition.test(this.status);
	}

	boolean isEnding() {
		return this.phase != Phase.OPEN;
	}

	boolean isCompleted() {
		return this.phase == Phase.COMPLETED;
	}

	boolean isCleanedUp() {
		return this.status != null && this.status.isCompleted();
	}

	boolean isReadOnly() {
		return this.status != null && this.status.isReadOnly();
	}

	// Answers

	boolean askOnce(Object question, BooleanSupplier ask) {
		// Not with computeIfAbsent, because one question can lead to another
		Boolean answer = this.answers.get(question);
		if (answer == null) {
			answer = ask.getAsBoolean();
			this.answers.put(question, answer);
		}
		return answer;
	}

	boolean askUntilTrue(Object question, BooleanSupplier ask) {
		boolean answer = askOnce(question, ask);
		this.answers.remove(question, false);
		return answer;
	}

	// Calls that do not join

	Runnable leaveToCaller(List<Object> resources, Set<String> keys) {
		List<Object> resourcesBefore = this.callerResources;
		Set<String> keysBefore = this.unjoinedKeys;
		this.callerResources = resources;
		this.unjoinedKeys = keys;
		return () -> {
			this.callerResources = resourcesBefore;
			this.unjoinedKeys = keysBefore;
		};
	}

	boolean outlives(String key, Object resource) {
		return this.callerResources.contains(resource) && this.unjoinedKeys.contains(key)
				&& isOpenAnd((status) -> !status.isReadOnly());
	}

	List<Object> callerResources() {
		return this.callerResources;
	}

	// Termination

	@Nullable TerminationState terminable() {
		return this.terminable;
	}

	TerminationState makeTerminable(Supplier<TerminableTransaction> factory) {
		if (this.terminable == null) {
			this.terminable = new TerminationState(factory.get());
		}
		return this.terminable;
	}

	void failCommit(RuntimeException failure) {
		this.failure = failure;
	}

	/** Note that the callbacks have ended, and return the exception for the caller. */
	@Nullable RuntimeException ended() {
		RuntimeException termination = (this.terminable != null) ? this.terminable.ended() : null;
		return (termination != null) ? termination : this.failure;
	}

	// Locks

	void leaseBegins() {
		this.lockedInCallback |= isEnding();
	}

	boolean isLockedInCallback() {
		return this.lockedInCallback;
	}

	void writesUnder(ManagedLease lease, boolean fenced) {
		this.writers.add(new Writer(lease, fenced));
	}

	void reliesOn(LockLease lease) {
		if (!isReadOnly()) {
			this.unfenced = Objects.requireNonNullElseGet(this.unfenced, EfficiencyLeases::new);
			this.unfenced.add(lease);
		}
	}

	void lockFailed(RuntimeException failure) {
		if (this.committed) {
			this.callbackFailure = failure;
		}
	}

	@Override
	public int getOrder() {
		return Ordered.HIGHEST_PRECEDENCE;
	}

	@Override
	public void resume() {
		this.listener.resumed();
	}

	@Override
	public void beforeCommit(boolean readOnly) {
		// Otherwise, a listener checks later, after the callbacks of others
		if (this.status == null) {
			checkLeases();
		}
	}

	@Override
	public void afterCommit() {
		this.phase = Phase.COMPLETED;
		this.committed = this.status != null && !this.status.isReadOnly();
		if (this.committed) {
			this.listener.committed();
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
			Optional.ofNullable(this.unfenced).ifPresent(EfficiencyLeases::committed);
		}
		this.writers.clear();
		this.unfenced = null;
		if (this.callbackFailure != null && new RetryableLockFailures().test(this.callbackFailure)) {
			this.callbackFailure
				.addSuppressed(new LockOutcomeUnknownException("Do not repeat the call", new IllegalStateException(
						"The transaction has committed, and only one of its callbacks has failed")));
		}
		this.callbackFailure = null;
		this.committed = false;
	}

	/** Receives the events that concern more than this transaction. */
	interface Listener {

		void resumed();

		/** Called only for a transaction that can write. */
		void committed();

	}

	private enum Phase {

		OPEN, COMMITTING, COMPLETED

	}

	private record Writer(ManagedLease lease, boolean fenced) {
	}

}
