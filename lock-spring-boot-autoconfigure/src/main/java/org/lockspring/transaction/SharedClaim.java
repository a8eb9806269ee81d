package org.lockspring.transaction;

import java.util.Objects;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.ManagedLease;
import org.lockspring.fencing.StaleFencingTokenException;

/**
 * What other transactions see of a {@link Claim}: the part that threads share.
 *
 * <pre>
 * CLAIMING -&gt; HELD               owner: the guard has accepted the token
 * HELD     -&gt; CLOSING            owner: its transaction is about to end
 * any      -&gt; REFUSED            owner: the guard has refused the token
 * any      -&gt; ENDED, for good    owner: its transaction has ended, or its request has failed
 *                                borrower: it cannot use the claim, and will make its own
 * </pre>
 *
 * A borrower of another thread also {@linkplain #pin pins} the claim for its commit, and
 * the owner's transaction does not end before the last pin has.
 * <p>
 * A transaction takes its keys in the order of their names, and their guards in the order
 * of the beans. For each, it takes the guard's row or a pin, and then the turn of the
 * {@link InnerCommitRecord}. It keeps them until it ends. {@link #lock} comes last, and
 * is never held during a request.
 */
final class SharedClaim {

	private final Claim.Key key;

	/** Has at most one claim for each key, until that is {@link State#ENDED}. */
	private final ConcurrentMap<Claim.Key, SharedClaim> openClaims;

	private final ManagedLease lease;

	private final ClaimPlan plan;

	private final Object transaction;

	private final Thread owner = Thread.currentThread();

	private final InnerCommitRecord innerCommit = new InnerCommitRecord();

	/** Guards all fields below. */
	private final ReentrantLock lock = new ReentrantLock();

	private final Condition changed = this.lock.newCondition();

	private State state = State.CLAIMING;

	/** Repeats the claim on the owner's connection, and fails if it is not in force. */
	private Runnable repetition = () -> {
	};

	private @Nullable StaleFencingTokenException refusal;

	private int pins;

	/** Whether a transaction of another thread has found the claim. */
	private boolean crossesThreads;

	/** Create the claim of the thread's transaction, which others do not see yet. */
	SharedClaim(Claim.Key key, ConcurrentMap<Claim.Key, SharedClaim> openClaims, ManagedLease lease, ClaimPlan plan) {
		this.key = key;
		this.openClaims = openClaims;
		this.lease = lease;
		this.plan = plan;
		this.transaction = key.guard().currentTransaction();
	}

	// The owner

	void accept(Runnable repetition) {
		update(() -> {
			this.repetition = repetition;
			this.state = (this.state == State.CLAIMING) ? State.HELD : this.state;
		});
	}

	void refuse(StaleFencingTokenException refusal) {
		update(() -> {
			this.refusal = refusal;
			this.state = (this.state != State.ENDED) ? State.REFUSED : this.state;
		});
	}

	/** Lend the claim to no further thread, and wait for those that have pinned it. */
	void close() {
		update(() -> {
			this.state = (this.state == State.HELD) ? State.CLOSING : this.state;
			while (this.pins > 0) {
				this.changed.awaitUninterruptibly();
			}
		});
	}

	// The owner or a borrower

	/** Make room for another claim of the key. */
	void end() {
		update(() -> this.state = State.ENDED);
		this.openClaims.remove(this.key, this);
	}

	// A borrower

	/**
	 * Return whether a transaction of the calling thread can borrow the claim. Another
	 * thread than the owner's waits for the guard's answer.
	 * @throws StaleFencingTokenException if the guard has refused the claim
	 */
	boolean isLendable() {
		return locked(() -> {
			boolean inner = isOfThisThread();
			this.crossesThreads |= !inner;
			while (this.state == State.CLAIMING && !inner) {
				this.changed.awaitUninterruptibly();
			}
			return switch (this.state) {
				case CLAIMING, HELD -> true;
				// An inner transaction ends first, and could never get the row
				case CLOSING -> inner;
				case REFUSED -> throw Objects.requireNonNull(this.refusal);
				case ENDED -> false;
			};
		});
	}

	/** As {@link #isLendable}, and keep the owner's transaction open if it is. */
	boolean pin() {
		return locked(() -> {
			boolean lendable = isLendable();
			this.pins += lendable ? 1 : 0;
			return lendable;
		});
	}

	void unpin() {
		update(() -> this.pins--);
	}

	// Anybody

	State state() {
		return locked(() -> this.state);
	}

	Runnable repetition() {
		return locked(() -> this.repetition);
	}

	boolean wasRefused() {
		return locked(() -> this.refusal != null);
	}

	boolean crossesThreads() {
		return locked(() -> this.crossesThreads);
	}

	boolean isOfThisThread() {
		return this.owner.equals(Thread.currentThread());
	}

	/** Return whether both claims are in one transaction of the guard's resource. */
	boolean hasTransactionOf(SharedClaim other) {
		return this.transaction.equals(other.transaction);
	}

	String ownerName() {
		return this.owner.getName();
	}

	ManagedLease lease() {
		return this.lease;
	}

	ClaimPlan plan() {
		return this.plan;
	}

	InnerCommitRecord innerCommit() {
		return this.innerCommit;
	}

	private void update(Runnable change) {
		this.lock.lock();
		try {
			change.run();
			this.changed.signalAll();
		}
		finally {
			this.lock.unlock();
		}
	}

	private <T> T locked(Supplier<T> query) {
		this.lock.lock();
		try {
			return query.get();
		}
		finally {
			this.lock.unlock();
		}
	}

	enum State {

		/** The guard has not answered. */
		CLAIMING,

		/** The owner has the guard's row, and any thread can borrow the claim. */
		HELD,

		/** Only inner transactions of the owner's thread can still borrow it. */
		CLOSING,

		/** The token is stale, and borrowers get the same exception. */
		REFUSED,

		/** The next transaction makes a claim of its own. */
		ENDED

	}

}
