package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;

/**
 * One reader's part of a {@link Share}, and the key of that reader's
 * {@link LockStateMachine}. The store's entry is released with the last part.
 */
record ReaderEntry(LockCoordinator coordinator, Share share, Caller reader) implements LockEntry {

	@Override
	public @Nullable FencingToken fencingToken() {
		return null;
	}

	@Override
	public CompletionStage<Ownership> renew(Duration ttl) {
		return this.share.entry().renew(ttl);
	}

	@Override
	public CompletionStage<Ownership> release() {
		return this.coordinator.unshare(this.share, this.reader);
	}

	@Override
	public long sessionNanos() {
		return this.share.entry().sessionNanos();
	}

	/** Hashes decide the order of timers, which a seeded simulation must reproduce. */
	@Override
	public int hashCode() {
		return 31 * this.share.attempt().owner().hashCode() + Long.hashCode(this.reader.since());
	}

}
