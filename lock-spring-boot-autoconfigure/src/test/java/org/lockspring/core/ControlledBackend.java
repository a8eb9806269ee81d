package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;
import org.lockspring.memory.MemoryLockBackend;

/** A store in memory that counts its requests and can be cut off. */
public class ControlledBackend implements LockBackend {

	final MemoryLockBackend store;

	final List<LockAttempt> attempts = new CopyOnWriteArrayList<>();

	final List<String> released = new CopyOnWriteArrayList<>();

	/** The ttls of all renewals. */
	final List<Duration> renewals = new CopyOnWriteArrayList<>();

	final AtomicInteger handOvers = new AtomicInteger();

	final AtomicInteger grants = new AtomicInteger();

	final AtomicInteger failures = new AtomicInteger();

	public volatile boolean cutOff;

	/** Notified of each request, on the thread that sends it. */
	public volatile Runnable onRequest = () -> {
	};

	/** Notified when the store has renewed, before the answer arrives. */
	volatile Runnable afterRenewal = () -> {
	};

	/** Renewals happen at once, but are answered when this is done. */
	volatile CompletableFuture<?> renewalAnswers = CompletableFuture.completedFuture(null);

	/** Releases happen at once, but are answered when this is done. */
	volatile CompletableFuture<?> releaseAnswers = CompletableFuture.completedFuture(null);

	/** Hand-overs happen at once, but are answered when this is done. */
	volatile CompletableFuture<?> handOverAnswers = CompletableFuture.completedFuture(null);

	public ControlledBackend(MemoryLockBackend store) {
		this.store = store;
	}

	@Override
	public String name() {
		return "controlled";
	}

	@Override
	public boolean supports(LockMode mode) {
		return true;
	}

	@Override
	public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
		this.attempts.add(attempt);
		requireConnection();
		return this.store.acquire(attempt).thenApply((acquisition) -> counted(acquisition, attempt));
	}

	@Override
	public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
		requireConnection();
		return this.store.withdraw(attempt);
	}

	@Override
	public CompletionStage<Acquisition> handOver(LockEntry entry, LockAttempt attempt) {
		this.handOvers.incrementAndGet();
		requireConnection();
		return this.store.handOver(((Entry) entry).delegate, attempt)
			.thenCombine(this.handOverAnswers, (acquisition, done) -> counted(acquisition, attempt));
	}

	private Acquisition counted(Acquisition acquisition, LockAttempt attempt) {
		if (acquisition instanceof Acquisition.Granted granted) {
			this.grants.incrementAndGet();
			return new Acquisition.Granted(new Entry(granted.entry(), attempt.name()));
		}
		return acquisition;
	}

	@Override
	public List<Assumption> assumptions(LockMode mode) {
		return List.of();
	}

	private void requireConnection() {
		this.onRequest.run();
		if (this.cutOff) {
			this.failures.incrementAndGet();
			throw new LockUnavailableException("The store is cut off", null, true);
		}
	}

	private final class Entry implements LockEntry {

		private final LockEntry delegate;

		private final String name;

		Entry(LockEntry delegate, String name) {
			this.delegate = delegate;
			this.name = name;
		}

		@Override
		public FencingToken fencingToken() {
			return this.delegate.fencingToken();
		}

		@Override
		public CompletionStage<Ownership> renew(Duration ttl) {
			ControlledBackend.this.renewals.add(ttl);
			requireConnection();
			CompletionStage<Ownership> answer = this.delegate.renew(ttl);
			ControlledBackend.this.afterRenewal.run();
			return ControlledBackend.this.renewalAnswers.thenCombine(answer, (done, ownership) -> ownership);
		}

		@Override
		public CompletionStage<Ownership> release() {
			ControlledBackend.this.released.add(this.name);
			requireConnection();
			CompletionStage<Ownership> answer = this.delegate.release();
			return ControlledBackend.this.releaseAnswers.thenCombine(answer, (done, ownership) -> ownership);
		}

		@Override
		public boolean isTransferable() {
			return true;
		}

	}

}
