package org.lockspring.core.internal.lease;

import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.lockspring.core.LockLostEvent;
import org.lockspring.core.LockSettings;
import org.lockspring.core.internal.hook.FailureListener;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.queue.LockCoordinator;
import org.lockspring.core.internal.queue.LockScheduler;
import org.lockspring.internal.report.Reporter;

/**
 * The parts that the callers and the leases of one template share.
 *
 * @param participants take part in the life of each lease, in this order
 * @param losses notified of every lease that is lost
 */
public record LockEngine(LockCoordinator coordinator, LockScheduler scheduler, LockSettings settings,
		List<LeaseHooks> participants, Consumer<LockLostEvent> losses, Reporter reporter, StoreOutages outages,
		LossLog lossLog) {

	public LockEngine(LockCoordinator coordinator, LockScheduler scheduler, LockSettings settings,
			List<LeaseHooks> participants, Consumer<LockLostEvent> losses, Reporter reporter) {
		this(coordinator, scheduler, settings, participants, losses, reporter,
				new StoreOutages(coordinator.backends(), scheduler), new LossLog(scheduler::now));
	}

	/** Tell the listeners why a blocking call has failed, and return that failure. */
	public RuntimeException failed(RuntimeException failure) {
		participants(FailureListener.class).forEach((listener) -> listener.failed(failure));
		return failure;
	}

	/** Return the participants that also have an internal role. */
	public <T> Stream<T> participants(Class<T> role) {
		return this.participants.stream().filter(role::isInstance).map(role::cast);
	}

}
