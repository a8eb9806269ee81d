package org.lockspring.internal;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.fencing.FencingToken;

/** A lease that has only the public interface. */
record UntrackedLease(LockLease lease) implements ManagedLease {

	@Override
	public String key() {
		return this.lease.key();
	}

	@Override
	public String name() {
		return this.lease.name();
	}

	@Override
	public LockMode mode() {
		return this.lease.mode();
	}

	@Override
	public @Nullable FencingToken fencingToken() {
		return this.lease.fencingToken();
	}

	@Override
	public boolean isValid() {
		return this.lease.isValid();
	}

	@Override
	public Duration remaining() {
		return this.lease.remaining();
	}

	@Override
	public void extend(Duration ttl, @Nullable Duration minHold) {
		this.lease.extend(ttl, minHold);
	}

	@Override
	public void close() {
		this.lease.close();
	}

}
