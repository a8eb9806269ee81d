package org.lockspring.core;

import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
 * Such a request waits until the submitter and other such tasks have left the lock. They
 * may be waiting for the task in turn, so it also goes on if they block on one future for
 * a second, and at once where they have waited for such a task before. If the end of the
 * task does not end their wait, that is a mistake ({@code lock.on-mistake}), and with
 * {@code fail} they cannot commit. It is a mistake of the task if they are idle in
 * another way for one second, or work for longer than that and the request's wait time.
 * <p>
 * Set it on an executor, and not on a scheduler: only the first run of a task has the
 * leases. A task that is rejected or discarded keeps its locks until it is
 * garbage-collected, or until {@code lock.renewal.max-hold}. Locks that belong to a
 * transaction are not passed on.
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
		List<LockedSection> holds = leases.stream()
			.filter(HeldLease.class::isInstance)
			.map(HeldLease.class::cast)
			.filter(HeldLease::reenter)
			.map(LockedSection::new)
			.toList();
		AtomicReference<List<ManagedLease>> pending = new AtomicReference<>(leases);
		Cleaner.Cleanable release = abandoned.register(pending, () -> holds.forEach(LockedSection::cancel));
		return () -> {
			try {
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
