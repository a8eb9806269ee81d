package org.lockspring.internal.redisson;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;

/**
 * An entry of the store together with its RLock. It is held as long as both are.
 *
 * @param blocking calls the store after a response of Redisson
 */
record RedissonEntry(LockEntry stored, RedissonHold hold, Executor blocking) implements LockEntry {

	@Override
	public @Nullable FencingToken fencingToken() {
		return this.stored.fencingToken();
	}

	@Override
	public boolean isTransferable() {
		return this.stored.isTransferable();
	}

	@Override
	public long sessionNanos() {
		return this.stored.sessionNanos();
	}

	@Override
	public CompletionStage<Ownership> renew(Duration ttl) {
		CompletableFuture<Ownership> rlock = this.hold.renew(ttl);
		return both(send(() -> this.stored.renew(ttl)), rlock).whenComplete((found, ex) -> {
			// Nobody releases an entry that is reported as lost, but one half may be left
			if (found != null && found != Ownership.HELD) {
				this.blocking.execute(this::release);
			}
		});
	}

	/** The store comes first, because the next holder of the RLock needs it at once. */
	@Override
	public CompletionStage<Ownership> release() {
		CompletableFuture<Ownership> store = send(this.stored::release);
		CompletableFuture<Ownership> rlock = this.hold.release();
		// A failure counts even after a loss, so that the release is repeated
		return store.thenCombine(rlock, (first, second) -> (first != Ownership.HELD) ? first : second);
	}

	/** A loss of one half counts at once, whatever becomes of the other request. */
	private static CompletableFuture<Ownership> both(CompletableFuture<Ownership> one,
			CompletableFuture<Ownership> other) {
		CompletableFuture<Ownership> outcome = new CompletableFuture<>();
		var unused = CompletableFuture.allOf(reportLoss(one, outcome), reportLoss(other, outcome))
			.whenComplete((done, ex) -> {
				if (ex != null) {
					outcome.completeExceptionally(ex);
				}
				else {
					outcome.complete(Ownership.HELD);
				}
			});
		return outcome;
	}

	private static CompletableFuture<?> reportLoss(CompletableFuture<Ownership> half,
			CompletableFuture<Ownership> outcome) {
		return half.thenApply((found) -> found != Ownership.HELD && outcome.complete(found));
	}

	/** Send a request to a store, which may also throw its failure. */
	static <T> CompletableFuture<T> send(Supplier<CompletionStage<T>> request) {
		return CompletableFuture.allOf().thenCompose((now) -> request.get());
	}

}
