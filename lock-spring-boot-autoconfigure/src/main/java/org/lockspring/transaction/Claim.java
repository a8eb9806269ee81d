package org.lockspring.transaction;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.ManagedLease;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.base.thread.Timeouts;
import org.lockspring.internal.base.transaction.CheckingGuard;
import org.lockspring.internal.base.transaction.TerminableClaim;
import org.lockspring.internal.base.transaction.TransactionCallbacks;
import org.lockspring.internal.transaction.OpenClaim;

import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * The claim of one transaction at one guard.
 * <p>
 * Only the first open transaction of a lease claims. A second one would wait for the row
 * that the first one has locked, and the first one may be waiting for the second. The
 * second transaction relies on the first claim instead, and ensures when it commits that
 * this claim is still in force.
 * <p>
 * If no earlier claim has been committed, a rollback of the first transaction would make
 * the guard forget a token under which the second one has committed. The second one
 * therefore records its commit, and the token is claimed again after the rollback.
 */
final class Claim {

	/** How long to wait for the connection of another thread, in seconds. */
	private static final long MAX_WAIT = 10;

	/** After how many milliseconds that connection counts as busy. */
	private static final long BUSY = 50;

	private static final int ALL_COMMITS = Integer.MAX_VALUE;

	private static final Executor OTHER_THREADS = new SimpleAsyncTaskExecutor("lock-claim-");

	private final Key key;

	/** The claims on which other transactions can rely. */
	private final ConcurrentMap<Key, Claim> openClaims;

	private final Thread thread = Thread.currentThread();

	/** Completes when the guard has answered. */
	private final CompletableFuture<Void> answered = new CompletableFuture<>();

	/** A transaction of another thread that commits under this claim has a permit. */
	private final Semaphore commits = new Semaphore(ALL_COMMITS);

	private final Object transaction;

	private final Basis basis;

	private final LeaseClaimant claimant;

	/** The guard of the key, or the one that it has for this claimant. */
	private final FencingGuard guard;

	/** The claim that this transaction relies on by a mark that nothing can undo. */
	private @Nullable Claim markedFor;

	/** Whether transactions of several threads use one claim, and this is one of them. */
	private volatile boolean shared;

	/**
	 * Whether another transaction may have committed under this claim, and recorded it.
	 */
	private volatile boolean recorded;

	/** The claim for which this transaction records its commit. */
	private @Nullable Claim recordsFor;

	/** Two transactions with snapshots would conflict on the row of the record. */
	private final Semaphore recording = new Semaphore(1);

	private volatile @Nullable Thread recorder;

	/** Repetitions that wait for the connection, which must not be returned before. */
	private final Queue<CompletableFuture<Void>> repetitions = new ConcurrentLinkedQueue<>();

	private boolean made;

	/** Whether the claim was the first statement of its transaction. */
	private boolean first;

	/** Whether the claim has already looked for the commits of newer holders. */
	private boolean checked;

	private volatile boolean completing;

	private volatile Runnable repetition = () -> {
	};

	private volatile @Nullable StaleFencingTokenException refusal;

	/** The claim of another thread under which this transaction commits. */
	private @Nullable Claim reliedOn;

	Claim(Key key, ConcurrentMap<Key, Claim> openClaims, Basis basis, LeaseClaimant claimant) {
		this.transaction = key.guard().currentTransaction();
		this.basis = basis;
		this.claimant = claimant;
		this.guard = claimant.at(key.guard());
		this.key = key;
		this.openClaims = openClaims;
	}

	/**
	 * Claim in the current transaction, unless another open transaction has claimed.
	 * @param first whether this is the first statement of the transaction
	 * @param hasRead whether the transaction may have read data that an older holder has
	 * changed since
	 */
	void make(boolean first, boolean hasRead) {
		Claim other = findOther(Claim::isOpen);
		if (other == null) {
			this.first = first;
			claim(hasRead);
			return;
		}
		if (!other.isOfThisThread()) {
			this.shared = true;
			other.shared = true;
		}
		// Not only before the commit: a successor would wait for this transaction's rows
		if (other.repetition instanceof TerminableClaim terminable && !other.transaction.equals(this.transaction)
				&& terminable.markReliance(this.claimant) && first && this.guard.keepsFirstClaim()) {
			this.markedFor = other;
		}
	}

	boolean isShared() {
		return this.shared;
	}

	/**
	 * Find the claim of another transaction. If there is none that the condition accepts,
	 * open this claim for other transactions.
	 */
	private @Nullable Claim findOther(Predicate<Claim> condition) {
		Claim other = this.openClaims.putIfAbsent(this.key, this);
		while (other != null && !condition.test(other)) {
			this.openClaims.remove(this.key, other);
			other = this.openClaims.putIfAbsent(this.key, this);
		}
		return other;
	}

	/** Claim again, before the next critical section of the transaction reads data. */
	void makeAgain() {
		if (this.made) {
			claim(true);
		}
	}

	private void claim(boolean hasRead) {
		this.made = true;
		try {
			Runnable checking = (this.first && this.basis == Basis.CLAIMED
					&& this.guard instanceof CheckingGuard checker)
							? checker.claimAndCheckCommits(this.key.resource(), this.key.token()) : null;
			this.checked = checking != null;
			this.repetition = (checking != null) ? checking
					: this.guard.claimInTransaction(this.key.resource(), this.key.token(), hasRead);
		}
		catch (StaleFencingTokenException ex) {
			this.refusal = ex;
			throw ex;
		}
		catch (RuntimeException | Error ex) {
			this.openClaims.remove(this.key, this);
			throw ex;
		}
		finally {
			this.answered.complete(null);
		}
	}

	/**
	 * Return whether a transaction of the calling thread would wait for this claim.
	 * @throws StaleFencingTokenException if the guard has refused the claim
	 */
	private boolean isOpen() {
		if (!isOfThisThread()) {
			this.answered.join();
		}
		if (!equals(this.openClaims.get(this.key)) || (this.completing && !isOfThisThread())) {
			return false;
		}
		if (this.refusal != null) {
			throw this.refusal;
		}
		return true;
	}

	private boolean isOfThisThread() {
		return this.thread == Thread.currentThread();
	}

	/** Ensure right before the commit that the claim is in force until {@link #end}. */
	void repeat() {
		Claim other = this.made ? null : findOther(this::commitsUnder);
		if (this.made) {
			// The check of another thread may still find the connection lost
			complete();
			if (!this.first || !this.key.guard().keepsFirstClaim()) {
				this.guard.claim(this.key.resource(), this.key.token());
			}
		}
		else if (other == null) {
			claim(false);
		}
		else if (!other.isOfThisThread()) {
			this.reliedOn = other;
		}
		if (other != null && other.transaction.equals(this.transaction)) {
			return; // only another resource commits now
		}
		if (other != null && other.beginRecord()) {
			this.recordsFor = other;
			this.key.guard().recordCommit(this.key.resource(), this.key.token());
		}
		else if (this.basis != Basis.NOTHING_READ && !this.checked) {
			this.key.guard().checkCommits(this.key.resource(), this.key.token());
		}
		complete();
	}

	private boolean commitsUnder(Claim other) {
		if (!other.isOpen()) {
			return false;
		}
		ManagedLease lease = other.claimant.lease();
		if (!(other.repetition instanceof TerminableClaim terminable) || other.transaction.equals(this.transaction)) {
			return other.beginCommit(other.repetition, lease::isConfirmed);
		}
		boolean marked = (other.equals(this.markedFor) || terminable.markReliance(this.claimant))
				&& terminable.isMarkSeen();
		// The mark ends with the commit, but the callbacks can still write after it
		boolean markedThroughout = marked && !TransactionCallbacks.hasApplicationCallbacks();
		if (other.beginCommit(() -> terminable.repeat(markedThroughout),
				() -> marked && lease.isConfirmed() && terminable.hasNoSuccessor())) {
			return true;
		}
		if (terminable.isDisconnected() && !lease.isSent() && !this.claimant.isConfirmed()) {
			// A late claim would wait for the successor, which may wait for our rows
			throw this.claimant.disconnected(false);
		}
		return false;
	}

	/**
	 * Return whether this claim protects writes that belong to no transaction, and
	 * therefore have no mark. Until their callback is over, no successor ends its
	 * transaction.
	 */
	boolean protectsUnmarkedWrites() {
		if (this.guard.equals(this.key.guard())) {
			return true;
		}
		try {
			if (!isOpen()) {
				return false;
			}
			if (this.repetition instanceof TerminableClaim terminable) {
				if (!beginCommit(() -> terminable.repeat(false), () -> false)) {
					return false;
				}
				this.commits.release(isOfThisThread() ? 0 : 1);
			}
			return true;
		}
		catch (StaleFencingTokenException | LockUnavailableException ex) {
			// The writes need their own claim, whose failure rolls them back
			return false;
		}
	}

	/**
	 * Begin to commit another transaction under this claim. If that transaction is in
	 * another thread, the transaction of this claim waits for its end.
	 * @param check fails unless the claim is in force
	 * @param confirmed asks the store instead, if the connection is busy
	 * @return whether the claim is in force
	 * @throws LockUnavailableException if the thread of this claim keeps its connection
	 * busy for too long: it may be waiting for the transaction that wants to commit
	 */
	private boolean beginCommit(Runnable check, BooleanSupplier confirmed) {
		boolean inner = isOfThisThread();
		if (!isOpen() || !(inner || this.commits.tryAcquire())) {
			return false;
		}
		CompletableFuture<Void> repeated = CompletableFuture.runAsync(check, inner ? Runnable::run : OTHER_THREADS);
		if (isBusy(repeated) && confirmed.getAsBoolean()) {
			// The connection may be waiting for a row of the committing transaction. The
			// store confirms this holder, and the claim keeps later ones out
			this.repetitions.add(repeated);
			return true;
		}
		try {
			Timeouts.join(repeated.copy(), Duration.ofSeconds(MAX_WAIT));
			return true;
		}
		catch (CompletionException ex) {
			// The transaction must not end while its connection may be in use here
			var unused = repeated.whenComplete((done, failure) -> this.commits.release(inner ? 0 : 1));
			if (ex.getCause() instanceof StaleFencingTokenException stale) {
				throw stale;
			}
			if (ex.getCause() instanceof TimeoutException) {
				throw new LockUnavailableException(("A transaction of thread '%s' is open under the same lock, and its "
						+ "connection was busy for %d s. Perhaps it waits for a row that this transaction has changed. "
						+ "Let the threads that share a lease change different rows, or work one after the other")
					.formatted(this.thread.getName(), MAX_WAIT), ex, true);
			}
			return false; // an error has ended the transaction, and thus the claim
		}
	}

	/** Return whether the calling transaction is the one that records its commit. */
	private boolean beginRecord() {
		if (this.basis == Basis.CLAIMED || this.recorder == Thread.currentThread()) {
			return false;
		}
		this.recording.acquireUninterruptibly();
		if (this.recorded) {
			this.recording.release();
			return false;
		}
		this.recorder = Thread.currentThread();
		return true;
	}

	private static boolean isBusy(CompletableFuture<Void> repeated) {
		return !Timeouts.await(repeated, Duration.ofMillis(BUSY));
	}

	/**
	 * Called when the transaction is about to end. Waits for the transactions of other
	 * threads that commit under this claim. From now on, only inner transactions can rely
	 * on it.
	 */
	void complete() {
		if (this.made && !this.completing) {
			this.completing = true;
			this.commits.acquireUninterruptibly(ALL_COMMITS);
			this.repetitions.forEach((repeated) -> repeated.handle((done, failure) -> true).join());
		}
	}

	/** Return whether another transaction has committed and has only its record. */
	boolean hasInnerCommit() {
		return this.recorded;
	}

	/** Return whether the transaction, like its rivals, could miss such a record. */
	boolean keepsSnapshot() {
		return this.repetition instanceof OpenClaim open && open.keepsSnapshot();
	}

	/**
	 * Claim again after a rollback, if the token must not be forgotten.
	 * @param continues whether the critical section goes on after the transaction
	 */
	void restore(boolean continues) {
		if (this.made && this.refusal == null && (this.recorded || continues)) {
			this.key.guard().claimAfterRollback(this.key.resource(), this.key.token());
		}
	}

	/** Called when the transaction has ended. */
	void end(boolean committed) {
		if (this.recordsFor != null) {
			this.recordsFor.recorded = committed;
			this.recordsFor.recorder = null;
			this.recordsFor.recording.release();
			this.recordsFor = null;
		}
		this.openClaims.remove(this.key, this);
		if (this.reliedOn != null) {
			this.reliedOn.commits.release();
			this.reliedOn = null;
		}
	}

	/** The token of a lease, the guard that checks it, and who claims it. */
	record Key(FencingGuard guard, String resource, FencingToken token, @Nullable Object claimant) {

	}

	/** The state of the lease before a claim. */
	enum Basis {

		/** The token has been claimed and committed. */
		CLAIMED,

		/** This may be the only claim. */
		UNCLAIMED,

		/** As {@link #UNCLAIMED}, and no data has been read that could be stale. */
		NOTHING_READ

	}

}
