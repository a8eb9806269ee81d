package org.lockspring.backend;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.fencing.FencingToken;

/**
 * The entry of a holder in the store. Every request compares the entry and never changes
 * that of another holder.
 *
 * @since 0.1.0
 */
public interface LockEntry {

	/**
	 * Return the token that the store created together with the entry.
	 * @return never {@code null} in {@link LockMode#CORRECTNESS}
	 */
	@Nullable FencingToken fencingToken();

	/**
	 * Return how many consecutive tokens the store has issued with this entry, beginning
	 * with {@link #fencingToken()}. No other entry of the lock may get one of them.
	 * @return at least 1, and at most what the {@linkplain LockAttempt#tokens() attempt}
	 * has asked for
	 */
	default int tokens() {
		return 1;
	}

	/**
	 * Set the time to live, counted from now. It may be longer or shorter than before.
	 * This request never creates an entry.
	 * @param ttl the new time to live
	 * @return the state of the entry
	 */
	CompletionStage<Ownership> renew(Duration ttl);

	/**
	 * Delete the entry. The request is sent before this method returns.
	 * @return {@link Ownership#HELD} if this request deleted the entry
	 */
	CompletionStage<Ownership> release();

	/**
	 * Return whether the next holder of the same process can continue or
	 * {@linkplain LockBackend#handOver replace} this entry.
	 * @return {@code false} if the store cannot do that, or if another caller may use
	 * another store, for example the database of its tenant
	 */
	default boolean isTransferable() {
		return false;
	}

	/**
	 * Return for how long the store certainly keeps the entry, apart from its ttl. An
	 * entry that belongs to a session ends with it.
	 * @return a number of nanoseconds, not positive if the session may have ended;
	 * {@link Long#MAX_VALUE} if only the ttl ends the entry
	 */
	default long sessionNanos() {
		return Long.MAX_VALUE;
	}

	/**
	 * The owner of an entry at the time of a request.
	 */
	enum Ownership {

		/**
		 * The entry was ours.
		 */
		HELD,

		/**
		 * There was no entry: it had expired, or the store had lost it.
		 */
		EXPIRED,

		/**
		 * Our entry had ended, and another holder had acquired the lock.
		 */
		TAKEN

	}

	/**
	 * An entry to renew.
	 *
	 * @param entry the entry
	 * @param ttl the new time to live, counted from now
	 */
	record Renewal(LockEntry entry, Duration ttl) {
	}

}
