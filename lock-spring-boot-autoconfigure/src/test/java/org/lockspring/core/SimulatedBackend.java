package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.internal.queue.SimulatedStore;

/** The client of one process, which reaches the store over the simulated network. */
public record SimulatedBackend(LockSimulation simulation, SimulatedProcess process) implements LockBackend {

	@SuppressWarnings("StaticAssignmentOfThrowable") // stack traces slow the runs down
	private static final LockUnavailableException NO_ANSWER = new LockUnavailableException("No answer", null, true);

	@Override
	public String name() {
		return "simulated";
	}

	@Override
	public boolean supports(LockMode mode) {
		return true;
	}

	@Override
	public List<Assumption> assumptions(LockMode mode) {
		return List.of();
	}

	@Override
	public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
		return send(() -> attempt.shared() ? this.simulation.store.share(this.process, attempt)
				: this.simulation.store.acquire(this.process, attempt, null));
	}

	@Override
	public boolean supportsTokenBatches() {
		return !this.process.released;
	}

	@Override
	public boolean supportsSharedLocks() {
		return true;
	}

	@Override
	public CompletionStage<LockEntry> reserve(LockAttempt attempt) {
		return send(() -> this.simulation.store.reserve(this.process, attempt));
	}

	@Override
	public CompletionStage<Acquisition> handOver(LockEntry entry, LockAttempt attempt) {
		return send(() -> this.simulation.store.acquire(this.process, attempt, ((SimulatedStore.Entry) entry).owner()));
	}

	@Override
	public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
		return send(() -> this.simulation.store.release(attempt.owner()) == Ownership.HELD);
	}

	public CompletionStage<Ownership> renew(String owner, Duration ttl) {
		return send(() -> this.simulation.store.renew(owner, ttl));
	}

	public CompletionStage<Ownership> release(String owner) {
		return send(() -> this.simulation.store.release(owner));
	}

	@Override
	public Subscription onRelease(String name, Runnable listener) {
		if (!this.simulation.conditions.signals) {
			return null;
		}
		AtomicBoolean closed = new AtomicBoolean();
		this.simulation.after(this.simulation.network.latency(), () -> {
			if (!closed.get()) {
				this.simulation.store.listen(this.process, listener);
			}
		});
		return () -> {
			closed.set(true);
			this.simulation.store.stopListening(listener);
		};
	}

	private <T> CompletionStage<T> send(Supplier<T> request) {
		CompletableFuture<T> answer = new CompletableFuture<>();
		this.simulation.network.send(this.process, request, (result) -> {
			if (result != null) {
				answer.complete(result);
			}
			else {
				answer.completeExceptionally(NO_ANSWER);
			}
		});
		return answer;
	}

}
