package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.ManagedLease;

/**
 * The lease that {@link LockTemplate#acquire} returns. Several handles can share one
 * {@link HeldLease}, and each of them leaves it once.
 */
public record LeaseHandle(HeldLease lease, LockedSection section, CurrentLock.Scope binding) implements ManagedLease {

	public LeaseHandle(HeldLease lease, CurrentLock.Scope binding) {
		this(lease, new LockedSection(lease).excludingTasks(), binding);
	}

	@Override
	public LockRequest request() {
		return this.lease.request();
	}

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
	public @Nullable FencingToken comparedToken() {
		return this.lease.comparedToken();
	}

	@Override
	public boolean isFromStore() {
		return true;
	}

	@Override
	public void expectNoWrite() {
		this.lease.expectNoWrite();
	}

	@Override
	public String origin() {
		return this.lease.origin();
	}

	@Override
	public void useToken() {
		this.lease.useToken();
	}

	@Override
	public void missTransaction() {
		this.lease.missTransaction();
	}

	@Override
	public String reminder() {
		return this.lease.reminder();
	}

	@Override
	public boolean isValid() {
		return !this.section.isLeft() && this.lease.isValid();
	}

	@Override
	public Duration remaining() {
		return this.section.isLeft() ? Duration.ZERO : this.lease.remaining();
	}

	@Override
	public void extend(Duration ttl, @Nullable Duration minHold) {
		if (this.section.isLeft()) {
			throw new IllegalStateException("The lease of lock " + LockRequest.describe(key()) + " was closed");
		}
		this.lease.extend(ttl, minHold);
	}

	@Override
	public CompletionStage<LockLostException> loss() {
		return this.lease.loss();
	}

	@Override
	public boolean isConfirmed() {
		return this.lease.isConfirmed();
	}

	@Override
	public String lostCounterRemedy() {
		return this.lease.lostCounterRemedy();
	}

	@Override
	public void lose(RuntimeException cause) {
		this.lease.lose(cause);
	}

	@Override
	public void refuse(RuntimeException reason) {
		this.lease.refuse(reason);
	}

	@Override
	public void committed(boolean fenced) {
		this.lease.committed(fenced);
	}

	@Override
	public long commits() {
		return this.lease.commits();
	}

	@Override
	public RuntimeException outcome(RuntimeException failure, long commitsBefore) {
		return this.lease.outcome(failure, commitsBefore);
	}

	@Override
	public ManagedLease acquisition() {
		return this.lease;
	}

	@Override
	public void entering() {
		this.lease.entering();
	}

	@Override
	public void left() {
		this.lease.left();
	}

	@Override
	public void release() {
		this.binding.close();
		this.section.release();
	}

	@Override
	public void close() {
		this.binding.close();
		this.section.close();
	}

}
