package org.lockspring.core;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.internal.BulkRequests;
import org.lockspring.memory.MemoryLockBackend;

/** A store in memory whose batches are as little atomic as those of a Cluster. */
class BulkBackend extends ControlledBackend implements BulkRequests {

	/** The names of each batch. */
	final List<List<String>> batches = new CopyOnWriteArrayList<>();

	private final Executor network;

	/** Create a store that receives each part of a batch as a task of its own. */
	BulkBackend(MemoryLockBackend store, Executor network) {
		super(store);
		this.network = network;
	}

	@Override
	public List<CompletionStage<Acquisition>> acquireAll(List<LockAttempt> attempts) {
		this.batches.add(attempts.stream().map(LockAttempt::name).toList());
		return attempts.stream()
			.<CompletionStage<Acquisition>>map((attempt) -> CompletableFuture.completedFuture(attempt)
				.thenComposeAsync(this::acquire, this.network))
			.toList();
	}

	@Override
	public CompletionStage<Set<String>> held(List<String> names) {
		return CompletableFuture.supplyAsync(
				() -> names.stream().filter((name) -> this.store.find(name) != null).collect(Collectors.toSet()),
				this.network);
	}

}
