package org.lockspring.transaction.internal;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.internal.ManagedLease;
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

	public static Report of(Risk risk, boolean error, LockLease lease, String problem, String remedy) {
		String origin = origin(lease);
		return new Report(risk, error, subject() + (origin.isEmpty() ? "" : " under " + origin), problem, remedy)
			.named(names(lease))
			.underLock(lease.key());
	}

	/**
	 * Describe a commit that borrows the claim of a transaction with a snapshot. This is
	 * a warning, because an audit log is harmless.
	 */
	public static Report innerCommit(LockLease lease, List<String> names) {
		return new Report(Risk.INNER_COMMIT, false, "The CORRECTNESS lock of " + names.get(0),
				"a second transaction, for example with REQUIRES_NEW, commits while one above READ COMMITTED is open. "
						+ "The open one does not see that commit, and after its rollback a holder that has stalled may "
						+ "overwrite it",
				"Write in one transaction, or use READ COMMITTED for all transactions under this lock. Writes that need "
						+ "no lock, such as an audit log, can stay")
			.named(names)
			.underLock(lease.key());
	}

	/**
	 * Describe a lock that begins inside the thread's read-only transaction. This is a
	 * warning, because the application may write nothing that depends on those reads.
	 */
	public static Report readOnly() {
		return new Report(Risk.READ_ONLY_TRANSACTION, false, subject(),
				"it is read-only, so it cannot claim the fencing token of a lock that begins inside it, and a holder that "
						+ "has stalled can still change what it reads",
				"Acquire the lock before that transaction begins, or remove readOnly = true")
			.named(TransactionSynchronizationManager.getCurrentTransactionName());
	}

	/** Describe code that works with a snapshot from before its lock. */
	public static Report oldSnapshot(LockLease lease, String action) {
		return of(Risk.OLD_SNAPSHOT, true, lease,
				("its snapshot can be older than the lock, and the locked code %s. At REPEATABLE READ, that snapshot "
						+ "lacks whatever another holder may have committed since, so work could be done twice")
					.formatted(action),
				"Lock the outermost method, with all keys; or set joinTransaction = false on a REQUIRES_NEW method; "
						+ "or give the transaction isolation = READ_COMMITTED. A @Version on each changed entity "
						+ "also prevents the loss");
	}

	private static String subject() {
		return subject(TransactionSynchronizationManager.getCurrentTransactionName());
	}

	public static String subject(@Nullable String name) {
		return (name != null) ? "Transaction '" + name + "'" : "A transaction";
	}

	public static String origin(LockLease lease) {
		return ManagedLease.of(lease).origin();
	}

}
