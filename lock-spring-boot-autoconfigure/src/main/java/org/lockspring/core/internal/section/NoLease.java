package org.lockspring.core.internal.section;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.fencing.FencingToken;

/**
 * The lease of a critical section that runs without its lock, since the store did not
 * answer.
 *
 * @param request the request
 */
record NoLease(LockRequest request) implements LockLease {

	@Override
	public String key() {
		return this.request.key();
	}

	@Override
	public String name() {
		return this.request.key();
	}

	@Override
	public LockMode mode() {
		return this.request.mode();
	}

	@Override
	public @Nullable FencingToken fencingToken() {
		return null;
	}

	@Override
	public boolean isValid() {
		return false;
	}

	@Override
	public Duration remaining() {
		return Duration.ZERO;
	}

	@Override
	public void extend(Duration ttl, @Nullable Duration minHold) {
		throw new LockLostException("Lock " + this.request.description() + " is not held: its store did not respond");
	}

	@Override
	public void close() {
	}

}
