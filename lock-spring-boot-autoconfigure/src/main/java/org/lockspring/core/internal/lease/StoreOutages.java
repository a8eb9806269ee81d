package org.lockspring.core.internal.lease;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.core.internal.queue.LockScheduler;
import org.lockspring.internal.report.OutageLog;

/**
 * The outage log of each store. It writes on the calling thread, which must not be one of
 * the store's client.
 */
public final class StoreOutages {

	private final OutageLog efficiency;

	private final OutageLog correctness;

	StoreOutages(LockBackends backends, LockScheduler scheduler) {
		String first = name(backends.efficiency());
		String second = name(backends.correctness());
		this.efficiency = new OutageLog(first, scheduler::now, Runnable::run);
		this.correctness = second.equals(first) ? this.efficiency
				: new OutageLog(second, scheduler::now, Runnable::run);
	}

	private static String name(@Nullable LockBackend backend) {
		return (backend != null) ? "the store '" + backend.name() + "'" : "the store";
	}

	public OutageLog of(LockMode mode) {
		return (mode == LockMode.EFFICIENCY) ? this.efficiency : this.correctness;
	}

}
