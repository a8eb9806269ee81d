package org.lockspring.messaging.internal;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;
import org.lockspring.transaction.internal.TransactionState;
import org.lockspring.transaction.internal.TransactionWatcher;

import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * What one call of a listener has done so far. It belongs to the container's thread, on
 * which transactions and {@code once} methods report to it.
 */
public final class Delivery implements TransactionWatcher {

	/** Well below the five minutes after which Kafka gives up on a consumer. */
	public static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

	/**
	 * Every listener container depends on spring-tx, but other applications may lack it.
	 */
	private static final boolean POSSIBLE = ClassUtils.isPresent("org.springframework.transaction.TransactionStatus",
			Delivery.class.getClassLoader());

	private final UnfinishedRuns unfinished;

	private final ManualSettlements settlements;

	/** How many deliveries in a row locks have ended for its consumer before. */
	private final int streak;

	private final Map<String, Run> runs = new HashMap<>();

	/** The keys of the runs that have returned into an open transaction. */
	private final Set<String> uncommitted = new HashSet<>();

	private final BegunTransactions transactions = new BegunTransactions();

	private int commits;

	private long waitedNanos;

	private long lastWaitEnd = System.nanoTime();

	private boolean once;

	/** How many {@code once} methods have started, and have not returned. */
	private int incomplete;

	private @Nullable Duplicate duplicate;

	Delivery(UnfinishedRuns unfinished, List<Class<?>> acknowledgers, int streak) {
		this.unfinished = unfinished;
		this.settlements = new ManualSettlements(acknowledgers);
		this.streak = streak;
	}

	/** Return the delivery of this thread; {@code null} outside a guarded listener. */
	public static @Nullable Delivery current() {
		return (POSSIBLE && TransactionState.current().watcher().orElse(null) instanceof Delivery delivery) ? delivery
				: null;
	}

	void bind() {
		TransactionState.current().setWatcher(this);
	}

	/** Detach the delivery of this thread, if it has one. */
	public static void unbind() {
		TransactionState.current().setWatcher(null);
	}

	@Override
	public void begun(TransactionStatus status) {
		this.transactions.add(status);
	}

	@Override
	public void committed() {
		this.commits++;
	}

	@Override
	public synchronized Duration remainingWait() {
		return Duration.ofNanos(Math.max(0, LONGEST_WAIT.toNanos() - this.waitedNanos));
	}

	@Override
	public synchronized void waited(long since) {
		long now = System.nanoTime();
		// The waits for the keys of one call overlap
		this.waitedNanos += Math.min(now - since, now - this.lastWaitEnd);
		this.lastWaitEnd = now;
	}

	public ManualSettlements settlements() {
		return this.settlements;
	}

	/**
	 * Begin the call of a {@code once} method.
	 * @param listener whether it is the listener itself, so that its key stands for all
	 * messages of the delivery
	 */
	public OnceCall beginOnce(Object method, String key, boolean listener) {
		this.once |= listener;
		return new OnceCall(method, key, listener);
	}

	/** Keep what the next delivery needs in order to get further. */
	void failed(LockOutcome outcome) {
		this.unfinished.addAll(this.runs);
		this.uncommitted.clear();
		if (outcome == LockOutcome.DUPLICATE && this.duplicate != null) {
			this.unfinished.markUncaught(this.duplicate.method());
		}
	}

	/** Note that no delivery follows the failure, so its runs have duplicates again. */
	void finish() {
		this.runs.keySet().forEach(this.unfinished::take);
	}

	int streak() {
		return this.streak;
	}

	@Override
	public boolean hasCommitted() {
		return this.commits > 0;
	}

	boolean hasProgressed() {
		return hasCommitted() || !this.runs.isEmpty();
	}

	/** Return whether a completion record decides if the failed work runs again. */
	boolean hasFailedInOnce() {
		return this.incomplete > 0;
	}

	/** Return whether the listener itself has {@code once}. */
	boolean isOnce() {
		return this.once;
	}

	/** Return whether the listener has not run, because its own work was done. */
	boolean isDuplicate() {
		return this.duplicate != null && this.duplicate.listener();
	}

	/** Return whether the last duplicate was the work of a delivery that has failed. */
	boolean hasMetUnfinishedRun() {
		return this.duplicate != null && this.duplicate.unfinished();
	}

	/**
	 * Return whether its exception may have rolled back the work of the last duplicate.
	 */
	boolean hasMetUncommittedRun() {
		return this.duplicate != null && this.duplicate.uncommitted();
	}

	private record Duplicate(Object method, boolean listener, boolean unfinished, boolean uncommitted) {
	}

	/** One call of a {@code once} method. No later delivery repeats its commits. */
	public final class OnceCall {

		private final Object method;

		private final String key;

		private final boolean listener;

		private final int commitsBefore = Delivery.this.commits;

		private final @Nullable TransactionStatus callers = Delivery.this.transactions.innermost();

		private boolean started;

		private OnceCall(Object method, String key, boolean listener) {
			this.method = method;
			this.key = key;
			this.listener = listener;
		}

		/** Note that the method starts, in the transaction of its completion record. */
		public void starting() {
			Delivery.this.incomplete += this.started ? 0 : 1;
			this.started = true;
		}

		/**
		 * Note that the method has declined a message.
		 * @param redelivered whether another delivery repeats all of its work. Otherwise,
		 * a rollback could lose writes
		 * @return whether its transaction rolls back
		 */
		public boolean declined(boolean redelivered) {
			if (!TransactionSynchronizationManager.isActualTransactionActive()) {
				return false; // the method has committed its steps itself
			}
			if (redelivered) {
				Delivery.this.transactions.rollBackUnless(this.callers);
			}
			return TransactionAspectSupport.currentTransactionStatus().isRollbackOnly();
		}

		/** Note that the method has run. */
		public void returned(Run run) {
			Delivery.this.incomplete -= this.started ? 1 : 0;
			Delivery.this.commits = this.commitsBefore;
			if (Delivery.this.runs.size() < UnfinishedRuns.CAPACITY) {
				Delivery.this.runs.put(this.key, run);
				if (TransactionSynchronizationManager.isActualTransactionActive()) {
					Delivery.this.uncommitted.add(this.key);
				}
			}
		}

		/**
		 * Note that the work was done before.
		 * @return the run whose result the caller gets; {@code null} for a real duplicate
		 */
		public @Nullable Run foundDone(LockRun stored) {
			Delivery.this.commits = this.commitsBefore;
			Run known = Delivery.this.unfinished.take(this.key);
			Run earlier = (known != null && known.hasWritten(stored)) ? known : null;
			if (earlier != null) {
				Delivery.this.runs.put(this.key, earlier);
			}
			boolean passes = earlier != null && Delivery.this.unfinished.isUncaught(this.method);
			Delivery.this.duplicate = new Duplicate(this.method, this.listener, earlier != null && !passes,
					Delivery.this.uncommitted.contains(this.key));
			return passes ? earlier : null;
		}

	}

}
