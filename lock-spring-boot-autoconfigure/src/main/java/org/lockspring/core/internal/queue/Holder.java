package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.Objects;

import org.lockspring.LockRequest;

/** A caller from its grant on. */
public interface Holder {

	/** Return the request, with a ttl. */
	LockRequest request();

	default Duration ttl() {
		return Objects.requireNonNull(request().ttl());
	}

	/** Return how long the lease is renewed. */
	default Duration maxHold() {
		return Objects.requireNonNull(request().maxHold());
	}

	/**
	 * Return whether the holder has seen no sign that its entry is gone. Otherwise, the
	 * next holder needs a token from the store.
	 */
	default boolean trustsEntry() {
		return true;
	}

}
