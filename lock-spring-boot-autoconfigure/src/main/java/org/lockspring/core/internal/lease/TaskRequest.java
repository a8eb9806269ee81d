package org.lockspring.core.internal.lease;

import java.util.Map;

import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/**
 * A task's request for a lock that {@code LeaseTaskDecorator} has passed to it.
 *
 * @param task the locked method
 * @param places for the places in the code at which a thread has waited for a future:
 * whether it waits for such a task there
 */
public record TaskRequest(String task, Reporter reporter, Map<Integer, Boolean> places) {

	/** Report why the task may not be alone. */
	public void report(boolean certain, String circumstance) {
		this.reporter.report(new Report(Risk.TASK_INSIDE_LOCK, certain, this.task,
				"it requests a lock that LeaseTaskDecorator has passed to its task, " + circumstance,
				"Run the task on an executor without LeaseTaskDecorator, so that it waits for the lock. If its "
						+ "submitter waits for the task, remove the task's own lock instead"));
	}

}
