package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockSettings;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.lease.TokenUse;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Reporter;

/**
 * The lease of another process, which has sent its fencing token. Only a guard can tell
 * whether the sender still holds the lock, so the lease is valid until a guard refuses
 * the token.
 */
public final class SenderLease implements ManagedLease {

	private final LockRequest request;

	private final String name;

	private final FencingToken token;

	private final CompletableFuture<LockLostException> loss = new CompletableFuture<>();

	private final List<LeaseHooks> participants;

	private final TokenUse tokenUse;

	public SenderLease(String key, String name, FencingToken token, List<LeaseHooks> participants, Reporter reporter) {
		this.tokenUse = new TokenUse(reporter, participants);
		this.participants = participants;
		this.request = LockRequest.of(key).withMode(LockMode.CORRECTNESS);
		this.name = name;
		this.token = token;
	}

	public boolean isOf(String key, FencingToken token) {
		return key().equals(key) && this.token.equals(token);
	}

	/** Return whether a lock with this key and these settings is the same lock. */
	boolean isOf(String key, LockSettings settings) {
		return key().equals(key) && new StoredNames(settings.namespace()).of(key).equals(this.name);
	}

	SenderLease reenter() {
		if (!isValid()) {
			throw this.loss.join();
		}
		return this;
	}

	@Override
	public LockRequest request() {
		return this.request;
	}

	@Override
	public String key() {
		return this.request.key();
	}

	/**
	 * Return the name that a lock of this application would have. Both claim the same
	 * resource, so that neither of them can overwrite what the other one has changed.
	 */
	@Override
	public String name() {
		return this.name;
	}

	@Override
	public LockMode mode() {
		return this.request.mode();
	}

	@Override
	public FencingToken fencingToken() {
		this.tokenUse.use();
		return this.token;
	}

	@Override
	public boolean isFromStore() {
		return true;
	}

	@Override
	public void expectNoWrite() {
		this.tokenUse.use();
	}

	@Override
	public String origin() {
		return TokenUse.origin(this.request);
	}

	@Override
	public void useToken() {
		this.tokenUse.use();
	}

	@Override
	public Runnable watchToken(String caller) {
		return this.tokenUse.watch(this.request.withCaller(caller));
	}

	@Override
	public FencingToken comparedToken() {
		return this.token;
	}

	/**
	 * Return this lease, which belongs to one request. The sender may have repeated the
	 * request, because it has waited too long for the answer to the first one.
	 */
	@Override
	public Object claimant() {
		return this;
	}

	@Override
	public boolean isSent() {
		return true;
	}

	@Override
	public boolean isValid() {
		return !this.loss.isDone();
	}

	/** Return zero, because only the sender knows the time. */
	@Override
	public Duration remaining() {
		return Duration.ZERO;
	}

	@Override
	public void extend(Duration ttl, @Nullable Duration minHold) {
		throw new UnsupportedOperationException(
				"Lock " + this.request.description() + " belongs to the sender of this call, which has to extend it");
	}

	@Override
	public CompletionStage<LockLostException> loss() {
		return this.loss.copy();
	}

	@Override
	public void lose(RuntimeException cause) {
		this.loss.complete(new LockLostException(
				"The sender has lost lock %s: %s".formatted(this.request.description(), cause.getMessage()), cause));
	}

	/** Return the answer of the guard that has refused the token. */
	@Nullable Throwable refusal() {
		LockLostException lost = this.loss.getNow(null);
		return (lost != null) ? lost.getCause() : null;
	}

	/** Lose the lease if a reactive transaction could not claim its token. */
	@Override
	public void refuse(RuntimeException reason) {
		if (reason instanceof StaleFencingTokenException) {
			lose(reason);
		}
	}

	@Override
	public void committed(boolean fenced) {
		this.tokenUse.committed(fenced);
	}

	@Override
	public long commits() {
		return this.tokenUse.commits();
	}

	@Override
	public void entering() {
		if (!CurrentLock.leases(key()).contains(this)) {
			this.participants.forEach((participant) -> participant.entering(List.of(this)));
		}
	}

	@Override
	public void left() {
		if (!CurrentLock.leases(key()).contains(this)) {
			this.participants.forEach((participant) -> participant.leaving(this));
		}
	}

	/** Bind the lease to this thread until the critical section ends. */
	CurrentLock.Scope beginSection() {
		CurrentLock.Scope binding = CurrentLock.bind(this);
		return () -> {
			binding.close();
			left();
		};
	}

	/** Return whether a transaction has committed under this lease. */
	boolean hasCommitted() {
		return commits() > 0;
	}

	/** Do nothing: the sender releases the lock. */
	@Override
	public void close() {
	}

}
