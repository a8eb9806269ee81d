package org.lockspring.jdbc.internal;

import java.util.List;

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
		List<String> names = TransactionReports.names(lease);
		return new Report(Risk.FOREIGN_TRANSACTION, !TransactionReports.mayBeFencedByHand(lease),
				"The CORRECTNESS lock of " + names.get(0), "it writes in " + PROBLEM, REMEDY)
			.named(names);
	}

	public static Report surrounds(String resource) {
		return new Report(Risk.FOREIGN_TRANSACTION, true, "A CORRECTNESS lock", "it begins in " + PROBLEM, REMEDY)
			.named("foreign-transactions")
			.underLock(resource);
	}

}
