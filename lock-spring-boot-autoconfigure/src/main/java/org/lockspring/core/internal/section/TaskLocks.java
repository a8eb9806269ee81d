package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.LockEngine;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;

/**
 * Gives the own lock of a task its meaning, although {@link LeaseTaskDecorator} has
 * passed a lease of the same key.
 */
final class TaskLocks {

	private static final String REQUEST = "it requests a lock that LeaseTaskDecorator has passed to its task, ";

	private final LockEngine engine;

	TaskLocks(LockEngine engine) {
		this.engine = engine;
	}

	/** Called before a caller re-enters a lease that is bound to its thread. */
	void beforeReentry(LockRequest request, HeldLease lease) {
		if (!lease.turns().isTask() || lease.turns().ofThisThread() > 0) {
			return;
		}
		if (!awaitTurn(request, lease)) {
			report(request, true,
					"and the submitter or another task has kept that lock for longer than the ttl and the task's "
							+ "waitTime, so the task has not run",
					"If the submitter waits for the task, remove the task's own lock: it has the submitter's. "
							+ "Otherwise, give its lock a waitTime that covers their work, such as waitTime = \"5m\"");
			// Even a task whose error is only logged must not become a second holder
			throw new LockNotAcquiredException(
					"Lock %s is held by the submitter of this task, or by another of its tasks"
						.formatted(request.description()),
					request.key(), null);
		}
		// The task may have read data before its turn, and its transaction occupies the
		// lease too
		this.engine.participants().forEach((participant) -> participant.entering(List.of(lease)));
		if (lease.turns().ofThisThread() > 1) {
			report(request, false, "inside a transaction that may have read data before the submitter's commit",
					"Begin the task's transaction inside its lock");
		}
	}

	private boolean awaitTurn(LockRequest request, HeldLease lease) {
		Duration waitTime = Objects.requireNonNullElse(request.waitTime(), this.engine.settings().waitTime());
		try {
			return lease.turns().await(Collections.max(List.of(waitTime, lease.ttl())), this.engine.scheduler());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new LockNotAcquiredException("Interrupted while waiting for lock " + request.description(), ex);
		}
	}

	private void report(LockRequest request, boolean error, String circumstance, String remedy) {
		String task = request.caller().isEmpty() ? "LockTemplate" : request.caller();
		this.engine.reporter()
			.report(new Report(Risk.TASK_INSIDE_LOCK, error, task, REQUEST + circumstance, remedy)
				.underLock(request.key()));
	}

}
