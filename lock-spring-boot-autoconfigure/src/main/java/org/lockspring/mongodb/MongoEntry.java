package org.lockspring.mongodb;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.StoredLock;
import org.lockspring.fencing.FencingToken;

/**
 * The entry of a holder. It keeps its collection, because the thread that renews or
 * releases it may have another tenant, or none.
 */
record MongoEntry(LockCollection collection, LockAttempt attempt, @Nullable FencingToken fencingToken,
		boolean isTransferable) implements LockEntry {

	@Override
	public CompletionStage<Ownership> renew(Duration ttl) {
		return change("extended", () -> this.collection.renew(this.attempt.name(), this.attempt.owner(), ttl));
	}

	@Override
	public CompletionStage<Ownership> release() {
		return change("released", () -> this.collection.release(this.attempt.name(), this.attempt.owner()));
	}

	private CompletionStage<Ownership> change(String action, BooleanSupplier update) {
		return CompletableFuture
			.completedFuture(LockRequests.send("Lock " + this.attempt.description() + " could not be " + action,
					() -> update.getAsBoolean() ? Ownership.HELD : loss()));
	}

	private Ownership loss() {
		StoredLock holder = this.collection.find(this.attempt.name());
		return (holder == null || holder.owner().equals(this.attempt.owner())) ? Ownership.EXPIRED : Ownership.TAKEN;
	}

}
