package org.lockspring.jdbc;

import java.util.List;

import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.internal.Gap;
import org.lockspring.internal.transaction.TransactionGaps;

/** Describes a transaction that no fenced transaction manager has begun. */
final class ForeignTransactions {

	private static final String PROBLEM = "a transaction that bypasses Spring's transaction manager beans, as with "
			+ "@DSTransactional or a commit by hand. Its commit is not checked, so a holder that has stalled can still write";

	private static final String REMEDY = "Use Spring's @Transactional instead, with one transaction for each database. "
			+ "lock.fencing.jdbc.auto-commit does not fence it";

	private ForeignTransactions() {
	}

	static Gap writesUnder(LockLease lease) {
		List<String> names = TransactionGaps.names(lease);
		return new Gap(names, !TransactionGaps.mayBeFencedByHand(lease), "The CORRECTNESS lock of " + names.get(0),
				"it writes in " + PROBLEM, REMEDY);
	}

	static Gap surrounds(String resource) {
		return new Gap(List.of("foreign-transactions"), true, "A CORRECTNESS lock", "it begins in " + PROBLEM,
				"This has happened to lock " + LockRequest.describe(resource) + ". " + REMEDY);
	}

}
