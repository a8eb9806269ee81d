package org.lockspring.internal.transaction;

import java.util.List;

import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.internal.Gap;
import org.lockspring.internal.WatchedLease;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Describes the gaps of the thread's transaction under a lease. */
public final class TransactionGaps {

	private TransactionGaps() {
	}

	/** Return the names of the locked method and of the transaction. */
	public static List<String> names(LockLease lease) {
		return Gap.namesOf(origin(lease), TransactionSynchronizationManager.getCurrentTransactionName());
	}

	public static Gap of(LockLease lease, boolean certain, String problem, String remedy) {
		String origin = origin(lease);
		return new Gap(names(lease), certain, subject() + (origin.isEmpty() ? "" : " under " + origin), problem,
				"This has happened under lock %s. %s".formatted(LockRequest.describe(lease.key()), remedy));
	}

	/** Return the transaction as the subject of a message. */
	public static String subject() {
		String name = TransactionSynchronizationManager.getCurrentTransactionName();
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
