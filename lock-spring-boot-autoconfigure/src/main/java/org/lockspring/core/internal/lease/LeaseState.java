package org.lockspring.core.internal.lease;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLostException;

/**
 * The state of a {@link HeldLease}: one immutable value, which any thread may replace
 * atomically. This class takes no lock.
 *
 * <pre>
 * HELD   -&gt; LOST    the state machine has ended the lease, or a guard, an operator or the shutdown has
 * HELD   -&gt; CLOSED  the last holder has left
 * LOST   -&gt; CLOSED  the same
 * </pre>
 *
 * Only the thread that closes the lease releases its lock. The answer to that release may
 * still reveal a loss, which a closed lease records.
 */
final class LeaseState {

	private final AtomicReference<Value> value = new AtomicReference<>(new Value(1, 0, null));

	Phase phase() {
		return current().phase();
	}

	/** Return the first loss; {@code null} if there was none. */
	@Nullable Loss loss() {
		return current().loss();
	}

	int holders() {
		return current().holders();
	}

	/** Add a holder, unless the lease is closed. */
	boolean enter() {
		return change((seen) -> seen.holders() > 0, (seen) -> seen.withHolders(seen.holders() + 1));
	}

	/** Add a holder if there is exactly one. */
	boolean enterBesideLast() {
		return change((seen) -> seen.holders() == 1, (seen) -> seen.withHolders(2));
	}

	/** Remove a holder, and return whether that has closed the lease. */
	boolean leave() {
		return this.value.getAndUpdate((seen) -> seen.withHolders(Math.max(0, seen.holders() - 1))).holders() == 1;
	}

	/** Close the lease if it has exactly one holder. */
	boolean leaveAsLast() {
		return change((seen) -> seen.holders() == 1, (seen) -> seen.withHolders(0));
	}

	/**
	 * As {@link #leave}, but the last holder stays if the lock is kept. If the state
	 * changes after the answer, the question is asked again: a transaction may have
	 * entered and left in between, and relies on the last holder to keep the lock.
	 */
	boolean leaveUnless(BooleanSupplier kept) {
		while (true) {
			Value seen = current();
			if (seen.holders() == 0 || (seen.holders() == 1 && kept.getAsBoolean())) {
				return false;
			}
			// Compares identities, so it also notices a change that was undone
			if (this.value.compareAndSet(seen, seen.withHolders(seen.holders() - 1))) {
				return seen.holders() == 1;
			}
		}
	}

	/** Count a transaction that has begun to work under the lease (1), or ended (-1). */
	void countTransactions(int change) {
		this.value.updateAndGet((seen) -> new Value(seen.holders(), seen.transactions() + change, seen.loss()));
	}

	boolean hasTransactions() {
		return current().transactions() > 0;
	}

	/** Record a loss, and return whether it is the first. */
	boolean lose(Loss loss) {
		return change((seen) -> seen.loss() == null, (seen) -> seen.withLoss(loss));
	}

	/** As {@link #lose}, for evidence that a concurrent close would explain as well. */
	boolean loseUnlessClosed(Loss loss) {
		return change((seen) -> seen.phase() == Phase.HELD, (seen) -> seen.withLoss(loss));
	}

	private Value current() {
		return Objects.requireNonNull(this.value.get());
	}

	private boolean change(Predicate<Value> condition, UnaryOperator<Value> change) {
		return condition.test(this.value.getAndUpdate((seen) -> condition.test(seen) ? change.apply(seen) : seen));
	}

	enum Phase {

		/** The lease is valid until its state machine says that its time is over. */
		HELD,

		/** The lease has ended, but a holder has not left it yet. */
		LOST,

		/** The last holder has left. */
		CLOSED

	}

	/**
	 * The end of a lease before its release.
	 *
	 * @param timedOut whether its ttl ran out, so that the store has not given a reason
	 */
	record Loss(LockLostException exception, boolean timedOut) {
	}

	/**
	 * One state of the lease.
	 *
	 * @param holders its critical sections and handles. The last one still counts while a
	 * participant keeps the lock
	 * @param transactions the open transactions that have worked under it
	 */
	private record Value(int holders, int transactions, @Nullable Loss loss) {

		Phase phase() {
			return (this.holders == 0) ? Phase.CLOSED : (this.loss != null) ? Phase.LOST : Phase.HELD;
		}

		Value withHolders(int holders) {
			return new Value(holders, this.transactions, this.loss);
		}

		Value withLoss(Loss loss) {
			return new Value(this.holders, this.transactions, loss);
		}

	}

}
