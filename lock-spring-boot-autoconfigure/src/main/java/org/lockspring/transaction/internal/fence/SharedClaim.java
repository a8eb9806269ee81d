package org.lockspring.transaction.internal.fence;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;

import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.OpenClaim;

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
 * A transaction takes the keys under which it begins in the order of their names, and
 * their guards in the order of the beans. For each, it takes the guard's row or a pin,
 * and then the turn of the {@link InnerCommitRecord}. It keeps them until it ends, and
 * never waits for one after it has closed the claim of a later key. Keys that join an
 * open transaction follow the application's order instead, and are secured first.
 * <p>
 * This class takes no lock: its state is one immutable value, which is replaced
 * atomically.
 */
final class SharedClaim {

	private final ClaimKey key;

	/** Has at most one claim for each key, until that is {@link State#ENDED}. */
	private final ConcurrentMap<ClaimKey, SharedClaim> openClaims;

	private final ManagedLease lease;

	private final ClaimPlan plan;

	private final Object transaction;

	private final Thread owner = Thread.currentThread();

	private final InnerCommitRecord innerCommit = new InnerCommitRecord();

	private final AtomicReference<Value> value = new AtomicReference<>(new Value(State.CLAIMING, 0));

	/** Completes when the claim has left {@link State#CLAIMING}. */
	private final CompletableFuture<Void> answered = new CompletableFuture<>();

	/** Completes when it has no pin, and cannot get one any more. */
	private final CompletableFuture<Void> unpinned = new CompletableFuture<>();

	/** The guard's latest answer. The owner writes it before the state changes. */
	private volatile OpenClaim claim = () -> {
	};

	/** Only the owner replaces it. */
	private volatile Tenure tenure = new Tenure();

	/** The owner writes it before the state changes. */
	private volatile @Nullable StaleFencingTokenException refusal;

	/** Set by any transaction of another thread that finds the claim. */
	private volatile boolean crossesThreads;

	/** Set by any other transaction that is about to commit under the claim. */
	private volatile boolean servedCommit;

	/** Create the claim of the thread's transaction, which others do not see yet. */
	SharedClaim(ClaimKey key, ConcurrentMap<ClaimKey, SharedClaim> openClaims, ManagedLease lease, ClaimPlan plan) {
		this.key = key;
		this.openClaims = openClaims;
		this.lease = lease;
		this.plan = plan;
		this.transaction = key.guard().currentTransaction();
	}

	// The owner

	void accept(OpenClaim claim) {
		this.claim = claim;
		move((state) -> (state == State.CLAIMING) ? State.HELD : state);
	}

	void refuse(StaleFencingTokenException refusal) {
		this.refusal = refusal;
		move((state) -> (state != State.ENDED) ? State.REFUSED : state);
	}

	/** Begin a new tenure, after the owner has made an undone claim again. */
	void renewTenure() {
		this.tenure = new Tenure();
	}

	/** Lend the claim to no further thread, and wait for those that have pinned it. */
	void close() {
		if (move((state) -> (state == State.HELD) ? State.CLOSING : state).pins() > 0) {
			this.unpinned.join();
		}
	}

	// The owner or a borrower

	/** Make room for another claim of the key. */
	void end() {
		move((state) -> State.ENDED);
		this.openClaims.remove(this.key, this);
	}

	// A borrower

	/**
	 * Return whether a transaction of the calling thread can borrow the claim. Another
	 * thread than the owner's waits for the guard's answer.
	 * @throws StaleFencingTokenException if the guard has refused the claim
	 */
	boolean isLendable() {
		if (!isOfThisThread()) {
			this.crossesThreads = true;
			this.answered.join();
		}
		return isLendableIn(state());
	}

	private boolean isLendableIn(State state) {
		return switch (state) {
			case HELD -> true;
			// An inner transaction ends first, and could never get the row
			case CLAIMING, CLOSING -> isOfThisThread();
			case REFUSED -> throw Objects.requireNonNull(this.refusal);
			case ENDED -> false;
		};
	}

	/**
	 * Keep the owner's transaction open until {@link #unpin}, if the claim is still
	 * {@linkplain #isLendable lendable}. Only for another thread than the owner's.
	 */
	boolean pin() {
		return isLendableIn(
				this.value.updateAndGet((seen) -> (seen.state() == State.HELD) ? seen.addPins(1) : seen).state());
	}

	void unpin() {
		change((seen) -> seen.addPins(-1));
	}

	void serveCommit() {
		this.servedCommit = true;
	}

	// Anybody

	boolean hasServedCommit() {
		return this.servedCommit;
	}

	/** Return whether something has happened that can undo the claim. */
	boolean isInDoubt() {
		return this.tenure.isBroken() || this.claim.hasHadSetback();
	}

	State state() {
		return Objects.requireNonNull(this.value.get()).state();
	}

	OpenClaim claim() {
		return this.claim;
	}

	Tenure tenure() {
		return this.tenure;
	}

	boolean wasRefused() {
		return this.refusal != null;
	}

	boolean crossesThreads() {
		return this.crossesThreads;
	}

	boolean isOfThisThread() {
		return this.owner.equals(Thread.currentThread());
	}

	/** Return whether both claims are in one transaction of the guard's resource. */
	boolean hasTransactionOf(SharedClaim other) {
		return this.transaction.equals(other.transaction);
	}

	boolean isIn(Object transaction) {
		return this.transaction.equals(transaction);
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

	private Value move(UnaryOperator<State> transition) {
		return change((seen) -> new Value(transition.apply(seen.state()), seen.pins()));
	}

	/** Replace the state, and wake the threads that wait for the new one. */
	private Value change(UnaryOperator<Value> change) {
		Value changed = this.value.updateAndGet(change);
		if (changed.state() != State.CLAIMING) {
			this.answered.complete(null);
			if (changed.state() != State.HELD && changed.pins() == 0) {
				this.unpinned.complete(null);
			}
		}
		return changed;
	}

	private record Value(State state, int pins) {

		Value addPins(int change) {
			return new Value(this.state, this.pins + change);
		}

	}

	enum State {

		/** The guard has not answered. */
		CLAIMING,

		/** The owner has the guard's row, and any thread can borrow the claim. */
		HELD,

		/**
		 * Only the owner's inner transactions can borrow it, until another thread ends
		 * it.
		 */
		CLOSING,

		/** The token is stale, and borrowers get the same exception. */
		REFUSED,

		/** The next transaction makes a claim of its own. */
		ENDED

	}

}
