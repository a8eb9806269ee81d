package org.lockspring.faults.control;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.faults.workload.Leading;
import org.lockspring.faults.workload.Locking;
import org.lockspring.faults.workload.Timing;
import org.lockspring.internal.ManagedLease;

import org.springframework.context.annotation.Lazy;
import org.springframework.stereotype.Component;

/**
 * A leader that is notified only when another ttl has passed since the end of its lease.
 */
@Lazy
@Component("control-late-leader")
class LateLeaderLocking implements Locking {

	private final LockTemplate template;

	private @Nullable LockLease lease;

	private volatile boolean notified = true;

	LateLeaderLocking(LockTemplate template) {
		this.template = template;
	}

	@Override
	public boolean lead(String key, Body body) throws Exception {
		if (!this.notified) {
			body.run(new Leading());
			return true;
		}
		resign();
		this.template.tryAcquire(LockRequest.of(key)).ifPresent((acquired) -> {
			this.lease = acquired;
			this.notified = false;
			var unused = ((ManagedLease) acquired).loss()
				.thenRunAsync(() -> this.notified = true,
						CompletableFuture.delayedExecutor(Timing.TTL.toMillis(), TimeUnit.MILLISECONDS));
		});
		return false;
	}

	@Override
	public void resign() {
		if (this.lease != null) {
			this.lease.close();
			this.lease = null;
		}
		this.notified = true;
	}

	@Override
	public void run(List<String> keys, Body body) {
		throw new UnsupportedOperationException("Only for leaders");
	}

	@Override
	public void runOnce(String key, Body body) {
		throw new UnsupportedOperationException("Only for leaders");
	}

}
