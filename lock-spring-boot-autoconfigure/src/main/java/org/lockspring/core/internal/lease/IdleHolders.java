package org.lockspring.core.internal.lease;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.internal.queue.Activity;

/**
 * The holders of one lease that may never leave it. If it had no others, it would be
 * renewed for ever. A holder is counted here only between entering and leaving the lease.
 */
public final class IdleHolders {

	private final LeaseState state;

	private final AtomicInteger waiting = new AtomicInteger();

	/** How many unlocks each thread owes. */
	private final Map<Thread, Integer> unlocks = new ConcurrentHashMap<>(1);

	private volatile @Nullable BooleanSupplier probe;

	private volatile boolean blocked;

	IdleHolders(LeaseState state) {
		this.state = state;
	}

	/**
	 * Count a holder that begins (1) or ceases (-1) to wait for a call that may never
	 * come, such as the start of its task.
	 */
	public void countWaiting(int change) {
		this.waiting.addAndGet(change);
	}

	/** Count a hold that only this thread can end, as it begins (1) or ends (-1). */
	public void countUnlocks(int change) {
		this.unlocks.merge(Thread.currentThread(), change, (due, more) -> (due + more != 0) ? due + more : null);
	}

	/** Ask at each renewal whether the critical section may be waiting for itself. */
	public void watch(BooleanSupplier blocked) {
		this.probe = blocked;
	}

	/** The probe may be slow, so its answer counts for the next renewal. */
	void renewing(Executor executor) {
		BooleanSupplier current = this.probe;
		if (current != null) {
			executor.execute(() -> this.blocked = current.getAsBoolean());
		}
	}

	Activity activity() {
		int dead = 0;
		for (Thread thread : this.unlocks.keySet()) {
			// In this order, because a thread may unlock just before it ends
			dead += thread.isAlive() ? 0 : this.unlocks.getOrDefault(thread, 0);
		}
		int alive = this.state.holders() - dead;
		if (alive <= 0) {
			return (dead > 0) ? Activity.DEAD : Activity.WORKING;
		}
		return (this.blocked || alive <= this.waiting.get()) ? Activity.IDLE : Activity.WORKING;
	}

}
