package org.lockspring.core.internal.section;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.LockEngine;
import org.lockspring.core.internal.lease.TaskRequest;
import org.lockspring.core.internal.lease.Turns;

/**
 * Gives the own lock of a task its meaning, although {@link LeaseTaskDecorator} has
 * passed a lease of the same key. Reports each case in which the task may not be alone.
 */
final class TaskLocks {

	private final LockEngine engine;

	private final Map<Integer, Boolean> places = new ConcurrentHashMap<>();

	TaskLocks(LockEngine engine) {
		this.engine = engine;
	}

	/** Called before a caller re-enters a lease that is bound to its thread. */
	void beforeReentry(LockRequest request, HeldLease lease) {
		TaskRequest task = new TaskRequest(request.caller().isEmpty() ? "LockTemplate" : request.caller(),
				this.engine.reporter(), this.places);
		Turns.Others others = awaitTurn(task, request, lease);
		if (others == null) {
			return;
		}
		if (others == Turns.Others.OVERDUE) {
			task.report(true, "and runs while another thread is still inside that lock, so updates can be lost");
		}
		// The task may have read data before its turn, and its transaction occupies the
		// lease too
		this.engine.participants().forEach((participant) -> participant.entering(List.of(lease)));
		if (lease.turns().ofThisThread() > 1) {
			task.report(false, "inside a transaction that may have read data before the submitter's commit");
		}
	}

	private Turns.@Nullable Others awaitTurn(TaskRequest task, LockRequest request, HeldLease lease) {
		try {
			return lease.turns()
				.await(task, Objects.requireNonNullElse(request.waitTime(), this.engine.settings().waitTime()));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new LockNotAcquiredException("Interrupted while waiting for lock " + request.description(), ex);
		}
	}

}
