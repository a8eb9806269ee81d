package org.lockspring.jdbc.internal.lock;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;

/**
 * The entry of a reader, or the reservation of a writer.
 *
 * @param group the owner of the lock's row when the reader joined
 * @param isTransferable whether the next caller uses the same database
 */
record SharedRow(LockTable table, LockAttempt attempt, String group, boolean isTransferable) implements LockEntry {

	@Override
	public @Nullable FencingToken fencingToken() {
		return null;
	}

	@Override
	public CompletionStage<Ownership> renew(Duration ttl) {
		return this.table.update(this.attempt, "extended", (rows) -> rows.renew(this.group, ttl));
	}

	@Override
	public CompletionStage<Ownership> release() {
		return this.table.update(this.attempt, "released", ReaderRows::release);
	}

}
