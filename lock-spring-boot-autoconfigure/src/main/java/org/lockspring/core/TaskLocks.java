package org.lockspring.core;

import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.internal.report.Risk;

/**
 * Gives the own lock of a task its meaning, although {@link LeaseTaskDecorator} has
 * passed a lease of the same key. Reports each case in which the task may not be alone.
 */
final class TaskLocks {

	private static final String REMEDY = "Run the task on an executor without LeaseTaskDecorator, so that it waits for "
			+ "the lock. If its submitter waits for the task, remove the task's own lock instead";

	private final LockEngine engine;

	TaskLocks(LockEngine engine) {
		this.engine = engine;
	}

	/** Called before a caller re-enters a lease that is bound to its thread. */
	void beforeReentry(LockRequest request, HeldLease lease) {
		Turns.Others others = awaitTurn(request, lease);
		if (others == null) {
			return;
		}
		String subject = request.caller().isEmpty() ? "LockTemplate" : request.caller();
		String overlap = "it requests a lock that LeaseTaskDecorator has passed to its task, and runs while another "
				+ "thread is still inside that lock";
		if (others == Turns.Others.AWAITING) {
			warn(subject, overlap + ". That thread waits for a future: unless it is the task's, updates can be lost");
		}
		else if (others == Turns.Others.OVERDUE) {
			this.engine.reporter()
				.report(Risk.TASK_INSIDE_LOCK, subject, overlap + ", so that updates can be lost", REMEDY);
		}
		// The task may have read data before its turn, and its transaction occupies the
		// lease too
		this.engine.participants().forEach((participant) -> participant.entering(lease));
		if (lease.turns().ofThisThread() > 1) {
			warn(subject,
					"it requests a lock that LeaseTaskDecorator has passed to its task, inside a transaction that "
							+ "may have read data before the submitter's commit");
		}
	}

	private Turns.@Nullable Others awaitTurn(LockRequest request, HeldLease lease) {
		try {
			return lease.turns()
				.await(Objects.requireNonNullElse(request.waitTime(), this.engine.settings().waitTime()));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new LockNotAcquiredException("Interrupted while waiting for lock " + request.description(), ex);
		}
	}

	private void warn(String subject, String problem) {
		this.engine.reporter().suspect(Risk.TASK_INSIDE_LOCK, subject, problem, REMEDY);
	}

}
