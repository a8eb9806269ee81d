package org.lockspring.backend.internal;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;

/**
 * Two entries of one lock. It is held as long as both are, and has the token of the
 * first. It is never handed over, because the next caller may need other entries.
 *
 * @param blocking releases what is left after a loss
 */
public record EntryPair(LockEntry first, LockEntry second, Executor blocking) implements LockEntry {

	@Override
	public @Nullable FencingToken fencingToken() {
		return this.first.fencingToken();
	}

	@Override
	public long sessionNanos() {
		return Math.min(this.first.sessionNanos(), this.second.sessionNanos());
	}

	@Override
	public CompletionStage<Ownership> renew(Duration ttl) {
		CompletableFuture<Ownership> other = send(() -> this.second.renew(ttl));
		return both(send(() -> this.first.renew(ttl)), other).whenComplete((found, ex) -> {
			// Nobody releases an entry that is reported as lost, but one half may be left
			if (found != null && found != Ownership.HELD) {
				this.blocking.execute(this::release);
			}
		});
	}

	/** Release the entries in the order in which the next holder needs them. */
	@Override
	public CompletionStage<Ownership> release() {
		// A failure counts even after a loss, so that the release is repeated
		return send(this.first::release).thenCombine(send(this.second::release),
				(one, other) -> (one != Ownership.HELD) ? one : other);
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
	public static <T> CompletableFuture<T> send(Supplier<CompletionStage<T>> request) {
		return CompletableFuture.allOf().thenCompose((now) -> request.get());
	}

}
