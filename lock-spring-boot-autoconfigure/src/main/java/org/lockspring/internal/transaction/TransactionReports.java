package org.lockspring.internal.transaction;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.internal.WatchedLease;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Describes what a lease does not protect in the thread's transaction. */
public final class TransactionReports {

	private TransactionReports() {
	}

	/** Return the names of the locked method and of the transaction. */
	public static List<String> names(LockLease lease) {
		return Report.namesOf(origin(lease), TransactionSynchronizationManager.getCurrentTransactionName());
	}

	public static Report of(Risk risk, boolean certain, LockLease lease, String problem, String remedy) {
		String origin = origin(lease);
		return new Report(risk, certain, subject() + (origin.isEmpty() ? "" : " under " + origin), problem, remedy)
			.named(names(lease))
			.underLock(lease.key());
	}

	/** Describe a lock that begins inside the thread's read-only transaction. */
	public static Report readOnly() {
		return new Report(Risk.READ_ONLY_TRANSACTION, true, subject(),
				"it is read-only, so it cannot claim the fencing token of a lock that begins inside it, and a holder that "
						+ "has stalled can still change what it reads",
				"Acquire the lock before that transaction begins, or remove readOnly = true")
			.named(TransactionSynchronizationManager.getCurrentTransactionName());
	}

	private static String subject() {
		return subject(TransactionSynchronizationManager.getCurrentTransactionName());
	}

	public static String subject(@Nullable String name) {
		return (name != null) ? "Transaction '" + name + "'" : "A transaction";
	}

	/** Return whether the application may compare the token itself. */
	public static boolean mayBeFencedByHand(LockLease lease) {
		return !(lease instanceof WatchedLease watched) || watched.isTokenRead();
	}

	private static String origin(LockLease lease) {
		return (lease instanceof WatchedLease watched) ? watched.origin() : "";
	}

}
