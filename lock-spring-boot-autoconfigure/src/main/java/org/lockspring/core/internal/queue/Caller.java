package org.lockspring.core.internal.queue;

import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;

/** A caller that waits for the lock. */
public interface Caller extends Holder {

	/** Return when to refuse the caller if the lock is busy. */
	long deadline();

	/** Return when the caller began to wait. */
	default long since() {
		return deadline() - Objects.requireNonNull(request().waitTime()).toNanos();
	}

	/**
	 * Return what stands for this caller from its grant on. It exists before any thread
	 * can report the loss of its lease.
	 */
	default Holder hold(LockEntry entry, @Nullable FencingToken token, long now) {
		return this;
	}

}
