package org.lockspring.autoconfigure;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Lets locks work inside the read-only transactions of a database that released versions
 * do not guard. The guard would refuse them, and a second connection for each claim could
 * exhaust the pool.
 */
final class ReadOnlyExemption {

	private static final Log logger = LogFactory.getLog(ReadOnlyExemption.class);

	private final Set<String> reported = ConcurrentHashMap.newKeySet();

	/** Return whether to leave a guard out on this thread, and report that once. */
	boolean appliesTo(JdbcFencingGuard guard) {
		if (!guard.isInReadOnlyTransaction()) {
			return false;
		}
		String name = String.valueOf(TransactionSynchronizationManager.getCurrentTransactionName());
		if (this.reported.add(name)) {
			logger.warn(
					("A lock begins inside the read-only transaction '%s', so its fencing token is not claimed in the primary database: "
							+ "a holder that has stalled can still change what this one reads there. "
							+ "Acquire the lock before that transaction begins, or remove readOnly = true")
						.formatted(name));
		}
		return true;
	}

}
