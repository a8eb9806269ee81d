package org.lockspring.jdbc.internal.transaction;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.TransactionLocks.Call;
import org.lockspring.backend.TransactionLocks.Section;
import org.lockspring.internal.OwnReads;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.jdbc.internal.ConnectionHistory;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.sql.internal.SessionTenant;

/**
 * Refuses the statements that a method sends for another tenant in a transaction that it
 * has not asked for. They would reach the first tenant, and the run would count as done.
 */
final class PinnedTenant {

	private final RunTenant tenant;

	private final String method;

	private final Reporter reporter;

	/** A session can outlive the method, and keeps its listeners. */
	private volatile boolean watching = true;

	private volatile boolean wrong;

	private PinnedTenant(RunTenant tenant, String method, Reporter reporter) {
		this.tenant = tenant;
		this.method = method;
		this.reporter = reporter;
	}

	/** Do the work, and watch the connection and the sessions of its transaction. */
	static <T extends @Nullable Object> T run(RunTenant tenant, Call call, Section<T> work, Reporter reporter)
			throws Throwable {
		if (!tenant.isVisible()) {
			return work.run(List.of());
		}
		PinnedTenant pinned = new PinnedTenant(tenant, DeclaredTransactions.describe(call), reporter);
		ConnectionHistory.watchStatements(OpenTransaction.connection(tenant.dataSource()),
				(kind) -> pinned.sending(kind.mayWrite()));
		// The connection of a session need not come from a DataSource bean
		tenant.sessions().forEach((session) -> session.beforeStatements(() -> pinned.sending(false)));
		try {
			T result = work.run(List.of());
			if (pinned.wrong) {
				// The method has caught the refusal of its statement
				pinned.report(true);
			}
			return result;
		}
		finally {
			pinned.watching = false;
		}
	}

	private void sending(boolean writes) {
		// An inner lock refreshes the entities of the first tenant
		if (!this.watching || OwnReads.areRunning()) {
			return;
		}
		boolean replaced = this.tenant.sessions().stream().anyMatch(SessionTenant::isReplaced);
		if (replaced || this.tenant.isRerouted()) {
			// A router's query may have been meant for a replica
			this.wrong |= replaced || writes;
			report(replaced || writes);
		}
	}

	private void report(boolean error) {
		this.reporter.report(new Report(Risk.PINNED_TENANT, error, this.method,
				"it changes the tenant or the database inside the transaction that 'once' has begun, whose statements "
						+ "still go to the first one",
				"Declare @Transactional(propagation = Propagation.NOT_SUPPORTED), and do the work of each tenant in a "
						+ "transaction of its own. If one transaction is right, declare a plain @Transactional"));
	}

}
