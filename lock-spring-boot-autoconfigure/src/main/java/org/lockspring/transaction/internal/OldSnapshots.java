package org.lockspring.transaction.internal;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/**
 * Reports the transactions in which a lock meets a {@link TransactionConflict}, with one
 * WARN for each name. A web request only gets status 409, which does not tell the remedy.
 */
public final class OldSnapshots {

	private OldSnapshots() {
	}

	public static void report(Reporter reporter, @Nullable String transaction, LockRequest lock,
			TransactionConflict conflict) {
		// Transactions without a name can be told apart only by their locks
		String origin = lock.caller().isEmpty() ? lock.name() : lock.caller();
		String subject = TransactionReports.subject(transaction)
				+ ((transaction != null || origin.isEmpty()) ? "" : " around " + origin);
		reporter.report(new Report(Risk.LOCK_INSIDE_TRANSACTION, false, subject,
				"a CORRECTNESS lock inside it is refused (status 409), because its snapshot is older than the last "
						+ "holder, or it has lost a deadlock. Nothing is lost, but this can recur whenever callers "
						+ "overlap. The metric lock.hold.conflict counts the refusals",
				conflict.remedy())
			.named(transaction)
			.underLock(lock.key()));
	}

}
