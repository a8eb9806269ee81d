package org.lockspring.backend.internal;

import java.util.concurrent.CompletionStage;

import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;

/** A {@link LockBackend} that renews a named lock without reading its entry first. */
public interface OwnerRenewals {

	/**
	 * Give the entry of an attempt's owner the attempt's ttl. Never creates an entry.
	 * @param attempt an attempt in EFFICIENCY
	 * @return {@code false} if the store has changed nothing, for whatever reason
	 */
	CompletionStage<Boolean> tryRenew(LockAttempt attempt);

}
