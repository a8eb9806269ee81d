package org.lockspring.jdbc.internal;

import org.lockspring.LockLease;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;
import org.lockspring.transaction.internal.TransactionReports;

/** Describes a transaction that no fenced transaction manager has begun. */
public final class ForeignTransactions {

	private static final String PROBLEM = "a transaction that bypasses Spring's transaction manager beans, as with "
			+ "@DSTransactional. Its commit cannot be checked, so a holder that has stalled can still write";

	private static final String REMEDY = "Use Spring's @Transactional instead, with one transaction for each database";

	private ForeignTransactions() {
	}

	public static Report writesUnder(LockLease lease) {
		return of(lease, "it writes in " + PROBLEM, REMEDY);
	}

	static Report script(LockLease lease) {
		return of(lease,
				"it sends a text or a batch that writes, and also begins or ends a transaction. No token can be "
						+ "claimed in between, so a holder that has stalled can still write",
				"Remove BEGIN and COMMIT from the SQL, and make the method @Transactional");
	}

	static Report unknownMode(LockLease lease) {
		return of(lease,
				"it writes on a connection whose transaction the library cannot follow: SQL has set auto-commit, or "
						+ "has begun or ended a transaction in a longer text or with an error. A holder that has "
						+ "stalled can still write",
				"Remove that SQL, and make the method @Transactional");
	}

	private static Report of(LockLease lease, String problem, String remedy) {
		return new Report(Risk.FOREIGN_TRANSACTION, true, subject(lease), problem, remedy)
			.named(TransactionReports.names(lease));
	}

	/** Name a lock by its method or its transaction. */
	public static String subject(LockLease lease) {
		return "The CORRECTNESS lock of " + TransactionReports.names(lease).get(0);
	}

	public static Report surrounds(String resource) {
		return new Report(Risk.FOREIGN_TRANSACTION, true, "A CORRECTNESS lock", "it begins in " + PROBLEM, REMEDY)
			.named("foreign-transactions")
			.underLock(resource);
	}

}
