package org.lockspring.core;

import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

import org.lockspring.CurrentLock;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.section.LockedSection;
import org.lockspring.core.internal.section.NestedScopes;
import org.lockspring.internal.ManagedLease;

import org.springframework.core.task.TaskDecorator;

/**
 * Runs a task under the leases of the thread that submits it, for example an
 * {@code @Async} method. Its transactions are fenced, and the locks are held until it has
 * ended, even if the submitting method returns earlier. Tasks under one lease do not
 * exclude each other, unless they request the same lock themselves.
 * <p>
 * Such a request waits until the submitter and other such tasks have left the lock, so a
 * submitter must not wait for that task. After the longer of its wait time and the ttl,
 * the request fails.
 * <p>
 * Set it on an executor, and not on a scheduler: only the first run of a task has the
 * leases. Nothing tells a rejected or discarded task from a queued one. So a task that
 * has not started keeps its locks until it is garbage-collected, but for at most an hour
 * after their other holders have left, or until {@code lock.renewal.max-hold} if that is
 * set. Locks that belong to a transaction are not passed on.
 *
 * @since 0.1.0
 */
public final class LeaseTaskDecorator implements TaskDecorator {

	private static final Cleaner abandoned = Cleaner.create();

	/** Create a decorator. */
	public LeaseTaskDecorator() {
	}

	@Override
	public Runnable decorate(Runnable task) {
		List<ManagedLease> leases = CurrentLock.leases()
			.stream()
			.map(ManagedLease::of)
			.filter(ManagedLease::isFromStore)
			.map(ManagedLease::acquisition)
			.distinct()
			.toList();
		if (leases.isEmpty()) {
			return task;
		}
		List<HeldLease> entered = leases.stream()
			.filter(HeldLease.class::isInstance)
			.map(HeldLease.class::cast)
			.filter(HeldLease::reenter)
			.toList();
		List<LockedSection> holds = entered.stream().map(LockedSection::new).toList();
		AtomicReference<List<ManagedLease>> pending = new AtomicReference<>(leases);
		entered.forEach((lease) -> lease.idle().countWaiting(1));
		AtomicBoolean queued = new AtomicBoolean(true);
		Runnable dequeue = () -> {
			if (queued.getAndSet(false)) {
				entered.forEach((lease) -> lease.idle().countWaiting(-1));
			}
		};
		Cleaner.Cleanable release = abandoned.register(pending, () -> {
			dequeue.run();
			holds.forEach(LockedSection::cancel);
		});
		return () -> {
			try {
				dequeue.run();
				run(task, pending.getAndSet(List.of()));
			}
			finally {
				release.clean();
				Reference.reachabilityFence(pending);
			}
		};
	}

	private static void run(Runnable task, List<ManagedLease> innermostFirst) {
		List<ManagedLease> outermostFirst = new ArrayList<>(innermostFirst);
		Collections.reverse(outermostFirst);
		try (NestedScopes scopes = new NestedScopes()) {
			scopes.open(outermostFirst, CurrentLock::attach);
			scopes.open(outermostFirst.stream().filter(HeldLease.class::isInstance).map(HeldLease.class::cast).toList(),
					(lease) -> lease.turns().enter(false));
			task.run();
		}
	}

}
