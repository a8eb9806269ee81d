package org.lockspring.core.internal.section;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.SenderLockException;
import org.lockspring.core.LockCallback;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.queue.ReleaseGroup;
import org.lockspring.fencing.StaleFencingTokenException;

/**
 * An open critical section and its leases, one for each key. It binds them to the thread
 * of its code, leaves them once, in reverse order, and chooses the exception for its
 * caller.
 */
public final class LockedSection {

	private static final Log logger = LogFactory.getLog("org.lockspring.core.LockedSection");

	private final LockLease lease;

	private final List<HeldLease> leases;

	/** The commits under each lease before this section, which may share it. */
	private final long[] commitsBefore;

	/** The leases of the sender whose call this section serves. */
	private final List<SenderLease> received;

	/** Those of them that no section around this one has. */
	private final List<SenderLease> entering;

	private final AtomicBoolean left = new AtomicBoolean();

	/** Filled before the section is passed on. */
	private final NestedScopes turns = new NestedScopes();

	/**
	 * Create a critical section.
	 * @param lease the lease for the callback
	 * @param leases the leases, innermost last; none if the section runs without its lock
	 */
	LockedSection(LockLease lease, List<HeldLease> leases) {
		this(lease, leases, List.of(), List.of());
	}

	public LockedSection(HeldLease lease) {
		this(lease, List.of(lease));
	}

	private LockedSection(LockLease lease, List<HeldLease> leases, List<SenderLease> received,
			List<SenderLease> entering) {
		this.lease = lease;
		this.leases = leases;
		this.received = received;
		this.entering = entering;
		this.commitsBefore = new long[leases.size()];
		Arrays.setAll(this.commitsBefore, (i) -> leases.get(i).commits());
	}

	/**
	 * Create a critical section under the locks of a sender, on a thread that has the
	 * leases around it.
	 * @param received the leases, innermost last
	 */
	public static LockedSection ofSender(List<SenderLease> received) {
		return new LockedSection(received.get(received.size() - 1), List.of(), received,
				received.stream().filter((lease) -> !CurrentLock.leases(lease.key()).contains(lease)).toList());
	}

	/** Let tasks that request these locks wait until the section is left. */
	LockedSection excludingTasks() {
		this.turns.open(this.leases, (held) -> held.turns().hold());
		return this;
	}

	public LockLease lease() {
		return this.lease;
	}

	/** Return the leases that the section adds to its context, innermost last. */
	public List<LockLease> leases() {
		List<LockLease> all = new ArrayList<>(this.entering);
		all.addAll(this.leases);
		if (this.received.isEmpty() && !(this.lease instanceof HeldLease)) {
			all.add(this.lease);
		}
		return all;
	}

	/** Return the sender's leases whose tokens have to be claimed. */
	public List<SenderLease> entering() {
		return this.entering;
	}

	/** Return whether this thread keeps all the locks, now that it has unbound them. */
	boolean isKeptByCaller() {
		return this.leases.isEmpty() ? CurrentLock.isHeld(this.lease.key()) : this.leases.stream()
			.allMatch((held) -> CurrentLock.isHeld(held.key()) || held.turns().ofThisThread() > 0);
	}

	boolean isLeft() {
		return this.left.get();
	}

	/** Note that the code of the application runs, so that {@code minHold} counts. */
	public void use() {
		this.leases.forEach(HeldLease::use);
	}

	/**
	 * Bind the leases to this thread until the scope is closed. Until then, the loss of a
	 * lease may interrupt the thread.
	 */
	CurrentLock.Scope bind() {
		NestedScopes scopes = new NestedScopes();
		scopes.open(this.leases, HeldLease::beginSection);
		scopes.open(this.entering, SenderLease::beginSection);
		return scopes;
	}

	/** Call a callback with the leases, and leave them if it fails. */
	public <T extends @Nullable Object, E extends Throwable> T call(LockCallback<T, E> callback) throws E {
		try (CurrentLock.Scope scope = bind()) {
			return callback.doWithLock(this.lease);
		}
		catch (Throwable ex) {
			leave(ex);
			throw ex;
		}
	}

	/**
	 * Return the failure of code that a loss has to stop.
	 * @return completes when a lease with a token is lost; {@code null} if there is none
	 */
	@Nullable CompletableFuture<RuntimeException> stop() {
		CompletableFuture<?>[] losses = this.leases.stream()
			.filter((held) -> held.mode() == LockMode.CORRECTNESS)
			.map(HeldLease::loss)
			.toArray(CompletableFuture<?>[]::new);
		return (losses.length == 0) ? null
				: CompletableFuture.anyOf(losses).thenApply((lost) -> outcomeUnknown((LockLostException) lost));
	}

	/**
	 * Leave the locks.
	 * @param failure the exception of the critical section, which wins over the loss of a
	 * lock; {@code null} if the critical section has returned
	 * @throws LockOutcomeUnknownException if a lock was lost, and the critical section
	 * has returned although nothing protects what it did, or has failed because of the
	 * loss although a part of it is committed
	 * @throws RuntimeException if the transaction of the critical section, or the token
	 * of its sender, was refused
	 */
	public void leave(@Nullable Throwable failure) {
		leave(failure, failure == null);
	}

	private void leave(@Nullable Throwable failure, boolean completed) {
		if (this.left.getAndSet(true)) {
			return;
		}
		try (this.turns) {
			leaveLeases(failure, completed);
		}
	}

	private void leaveLeases(@Nullable Throwable failure, boolean completed) {
		Throwable outcome = this.received.isEmpty() ? failure : answerSender(failure);
		CompletableFuture<?>[] releases = sendReleases(failure, completed);
		for (int i = this.leases.size() - 1; i >= 0; i--) {
			HeldLease held = this.leases.get(i);
			releases[i].join();
			LockLostException lost = held.reportedLoss();
			if (outcome != null) {
				outcome = explain(held, outcome, this.commitsBefore[i]);
				suppress(lost, outcome);
			}
			else if (lost != null && held.mode() == LockMode.CORRECTNESS && !held.isFenced()) {
				outcome = outcomeUnknown(lost);
			}
		}
		if (outcome instanceof RuntimeException replaced && !replaced.equals(failure)) {
			throw replaced;
		}
	}

	/** All releases are sent before the first is awaited. */
	private CompletableFuture<?>[] sendReleases(@Nullable Throwable failure, boolean completed) {
		CompletableFuture<?>[] releases = new CompletableFuture<?>[this.leases.size()];
		ReleaseGroup group = (releases.length > 1) ? new ReleaseGroup() : null;
		try {
			for (int i = releases.length - 1; i >= 0; i--) {
				HeldLease held = this.leases.get(i);
				if (failure != null) {
					held.failed(failure);
				}
				held.ended(completed);
				releases[i] = held.leaveSection(i == 0, group);
			}
		}
		finally {
			if (group != null) {
				group.send();
			}
		}
		return releases;
	}

	/**
	 * Return the exception for the sender. If a guard has refused a token, it says so,
	 * even if the code has ignored that, or has failed for another reason because of it.
	 */
	private @Nullable Throwable answerSender(@Nullable Throwable failure) {
		if (failure instanceof SenderLockException || failure instanceof LockOutcomeUnknownException) {
			// A section inside this one has refused the sender
			return failure;
		}
		for (SenderLease sent : this.received) {
			Throwable refusal = sent.refusal();
			if (refusal == null && failure instanceof StaleFencingTokenException stale
					&& stale.getPresented().equals(sent.fencingToken())) {
				refusal = stale;
			}
			if (refusal != null) {
				String message = String.valueOf(refusal.getMessage());
				RuntimeException refused = this.received.stream().noneMatch(SenderLease::hasCommitted)
						? new SenderLockException(SenderLockException.Reason.STALE, sent.key(), message, refusal)
						: new LockOutcomeUnknownException(message
								+ ". An earlier transaction of the same call has committed. Check the data before the "
								+ "sender starts over, or do everything in one transaction", refusal);
				if (failure != null && !failure.equals(refusal)) {
					refused.addSuppressed(failure);
				}
				return refused;
			}
		}
		return failure;
	}

	/**
	 * Return the exception for the caller of a critical section that has failed. If the
	 * loss of the lock has caused the failure, the caller must not conclude that nothing
	 * was committed.
	 */
	private static Throwable explain(HeldLease held, Throwable failure, long commitsBefore) {
		RuntimeException refusal = held.refusal();
		if (refusal != null && !refusal.equals(failure)) {
			refusal.addSuppressed(failure);
			return held.outcome(refusal, commitsBefore);
		}
		return (failure instanceof RuntimeException unchecked) ? held.outcome(unchecked, commitsBefore) : failure;
	}

	/**
	 * Leave the locks for a caller that does not say whether its code has failed. A
	 * refusal that it is about to throw must not hide earlier commits, even if a
	 * transaction or another holder keeps the lease.
	 */
	void release() {
		boolean first = !isLeft();
		leave(null);
		for (int i = 0; first && i < this.leases.size(); i++) {
			HeldLease held = this.leases.get(i);
			LockLostException lost = held.loss().getNow(null);
			if (lost != null && held.mode() == LockMode.CORRECTNESS && !held.isFenced()
					&& held.commits() > this.commitsBefore[i]) {
				throw outcomeUnknown(lost);
			}
		}
	}

	/** Leave the locks if nobody waits for the result of the critical section. */
	public void cancel() {
		leaveQuietly(false);
	}

	/** Leave the locks for a caller that expects no exception. */
	void close() {
		leaveQuietly(true);
	}

	private void leaveQuietly(boolean completed) {
		try {
			leave(null, completed);
		}
		catch (LockOutcomeUnknownException ex) {
			logger.warn(ex.getMessage());
		}
	}

	@SuppressWarnings("ReferenceEquality") // an exception cannot suppress itself
	private static void suppress(@Nullable LockLostException lost, Throwable failure) {
		Throwable reason = (failure instanceof LockOutcomeUnknownException) ? failure.getCause() : failure;
		if (lost != null && lost != reason && reason != lost.getCause()) {
			failure.addSuppressed(lost);
		}
	}

	private static LockOutcomeUnknownException outcomeUnknown(LockLostException lost) {
		return new LockOutcomeUnknownException(lost.getMessage()
				+ ". The critical section has ended, and nothing was rolled back. Fenced transactions that it has "
				+ "committed are valid, but the lock may not have protected anything else that it did. "
				+ "Check the data before you repeat the call", lost);
	}

}
