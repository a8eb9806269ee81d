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

	/** Return how long the lease is renewed at most. */
	default Duration maxHold() {
		return Objects.requireNonNullElse(request().maxHold(), LockRequest.NO_MAX_HOLD);
	}

	/** Return whether the lease is still needed. This method must not block. */
	default Activity activity() {
		return Activity.WORKING;
	}

	/**
	 * Return whether the holder has seen no sign that its entry is gone. Otherwise, the
	 * next holder needs a token from the store.
	 */
	default boolean trustsEntry() {
		return true;
	}

}
