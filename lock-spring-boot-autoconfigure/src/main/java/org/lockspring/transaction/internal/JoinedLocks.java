package org.lockspring.transaction.internal;

import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Reports locks that have joined an open transaction, with one WARN for each transaction.
 */
public final class JoinedLocks {

	/** MySQL's driver has no code or SQL state of its own for this error. */
	private static final String STREAMING = "Streaming result set";

	private JoinedLocks() {
	}

	/**
	 * Report a transaction.
	 * @param staleRead whether the problem includes a lost update. Transactions without a
	 * name cannot be told apart, and a harmless one must not hide that
	 */
	public static void report(Reporter reporter, @Nullable String transaction, boolean staleRead, String key,
			String problem, String remedy) {
		reporter.reportOnce(new Report(Risk.LOCK_INSIDE_TRANSACTION, false, TransactionReports.subject(transaction),
				problem, remedy)
			.named(transaction)
			.underLock(key), (transaction != null) ? transaction : staleRead);
	}

	/**
	 * Report the thread's transaction if a statement of a lock has failed because its
	 * connection is streaming. The transaction may go on for hours.
	 * @param method the locked method; empty for the call of a template
	 */
	public static void checkStreaming(Throwable failure, Reporter reporter, String method, String key) {
		if (TransactionState.current().isOpen() && Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
			.anyMatch((cause) -> String.valueOf(cause.getMessage()).contains(STREAMING))) {
			report(reporter, TransactionSynchronizationManager.getCurrentTransactionName(), false, key,
					"a lock joins the open transaction while that streams a result, so the lock's statements fail on its "
							+ "connection. A lock that is granted all the same is kept until the transaction completes, "
							+ "and the transaction's entities are not refreshed",
					method.isEmpty() ? "Suspend the transaction around the lock, with PROPAGATION_NOT_SUPPORTED"
							: "Set joinTransaction = false on the lock of " + method
									+ ", which needs @Transactional(propagation = REQUIRES_NEW)");
		}
	}

}
