package org.lockspring.transaction.internal.fence;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import org.lockspring.internal.Timeouts;

/**
 * A period in which one transaction's claim is in force without a break. It ends once:
 * with the commit, which keeps older holders out for good, or when the claim is undone. A
 * claim that is made again has a new one, because an older holder may have committed in
 * between. Thread-safe.
 */
final class Tenure {

	private final CompletableFuture<Boolean> committed = new CompletableFuture<>();

	/** End the period, unless it has ended before. */
	void end(boolean committed) {
		this.committed.complete(committed);
	}

	boolean isBroken() {
		return !this.committed.getNow(true);
	}

	/** Wait for the end, and return whether that was the commit. */
	boolean endsWithCommit(Duration wait) {
		return Timeouts.await(this.committed, wait) && !isBroken();
	}

}
