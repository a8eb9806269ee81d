package org.lockspring.transaction;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.TrackedLease;
import org.lockspring.core.ManagedLease;
import org.lockspring.internal.transaction.TransactionState;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Follows the writing transactions that begin under a lock of the 'transaction' backend.
 * The lock belongs to another connection, and ends unnoticed if that one breaks.
 */
final class SeparateTransactions {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.transaction.TransactionFence");

	private final Set<String> reported = ConcurrentHashMap.newKeySet();

	/** Called when a transaction has begun that can write. */
	void begun() {
		for (LockLease lease : CurrentLock.leases()) {
			if (lease instanceof TrackedLease tracked && !(lease instanceof ManagedLease)
					&& lease.mode() == LockMode.CORRECTNESS) {
				TransactionState.writesUnder(tracked, false);
				report(lease);
			}
		}
	}

	/** This is no mistake that could fail the call, because an audit log is harmless. */
	private void report(LockLease lease) {
		String name = String.valueOf(TransactionSynchronizationManager.getCurrentTransactionName());
		if (this.reported.add(name)) {
			logger.warn(("Transaction '%s' is separate from the one that holds lock %s, for example because of "
					+ "REQUIRES_NEW. If the lock's connection breaks, it still commits, and can overwrite the work of "
					+ "the next holder. Write in the lock's transaction, or set lock.correctness.backend to another "
					+ "backend than 'transaction'. Writes that need no lock, such as an audit log, can stay")
				.formatted(name, LockRequest.describe(lease.key())));
		}
	}

}
