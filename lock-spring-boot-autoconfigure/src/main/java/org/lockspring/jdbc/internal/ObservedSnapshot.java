package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.core.internal.hook.DataLocks;
import org.lockspring.internal.ManagedLease;
import org.lockspring.sql.internal.Snapshots;
import org.lockspring.sql.internal.SqlEffect;
import org.lockspring.sql.internal.SqlKind;
import org.lockspring.sql.internal.SqlSyntax;
import org.lockspring.transaction.internal.TestTransactions;

import org.springframework.jdbc.UncategorizedSQLException;

/**
 * Follows the snapshots of one connection. At REPEATABLE READ, MySQL and MariaDB take one
 * with a transaction's first plain query, and PostgreSQL with its first statement.
 */
final class ObservedSnapshot implements Snapshots {

	private final Connection target;

	private final Deque<Runnable> checks = new ArrayDeque<>(0);

	/** The rules of the server once a statement may have taken the snapshot. */
	private @Nullable SqlSyntax takenOn;

	/** A {@link System#nanoTime()} just before that statement. */
	private long takenAt;

	/** Whether the queries of this transaction share a snapshot, once that is known. */
	private @Nullable Boolean repeatable;

	/** The level that SQL has chosen for one transaction, as {@link #repeatable}. */
	private @Nullable Boolean chosen;

	/** Whether the application can use the connection unseen. */
	private boolean blind;

	private boolean readingAnyway;

	ObservedSnapshot(Connection target) {
		this.target = target;
	}

	boolean isTaken() {
		return this.takenOn != null;
	}

	/** Call this before each statement of the application in a transaction. */
	void before(SqlKind kind) {
		if (kind.mayReadSnapshot()) {
			runChecks();
		}
	}

	/** A check that fails stays, so that no later query gets past it. */
	@Override
	public void runChecks() {
		while (!this.checks.isEmpty()) {
			this.checks.getFirst().run();
			this.checks.pollFirst();
		}
	}

	/** Note a statement that has begun in a transaction at some time. */
	void after(SqlKind kind, SqlSyntax syntax, long begin) {
		if (!isTaken()) {
			noteLevel(kind);
			if (kind.mayTakeSnapshot(syntax)) {
				this.takenOn = syntax;
				this.takenAt = begin;
			}
		}
	}

	/** Note a statement outside a transaction, which may prepare the next one. */
	void afterAutoCommit(SqlKind kind) {
		this.chosen = null;
		noteLevel(kind);
	}

	private void noteLevel(SqlKind kind) {
		if (kind.has(SqlEffect.SETS_REPEATABLE_READ) || kind.has(SqlEffect.SETS_OTHER_LEVEL)) {
			this.chosen = kind.has(SqlEffect.SETS_REPEATABLE_READ);
		}
	}

	void transactionEnded() {
		this.takenOn = null;
		this.repeatable = null;
		this.chosen = null;
		this.checks.clear();
	}

	/** Note that the application has reached past the wrapper. */
	void loseSight() {
		runChecks();
		this.blind = true;
	}

	@Override
	public Optional<LockLease> findNewer(List<? extends LockLease> leases) {
		try {
			return findNewerOrFail(leases);
		}
		catch (SQLException ex) {
			LostTransactions.failed(this.target, ex);
			throw new UncategorizedSQLException("Ask for the isolation level", null, ex);
		}
	}

	/** The same before a statement, whose caller expects the driver's exception. */
	Optional<LockLease> findNewerOrFail(List<? extends LockLease> leases) throws SQLException {
		for (LockLease lease : leases) {
			if (isOlderThan(lease)) {
				// The application does not have a test's transaction in production
				return (!TestTransactions.isCurrent() && isRepeatable()) ? Optional.of(lease) : Optional.empty();
			}
		}
		return Optional.empty();
	}

	/** PostgreSQL itself refuses to overwrite a row that is newer than the snapshot. */
	@Override
	public boolean mayOverwriteNewer(LockLease lease) {
		return this.takenOn == SqlSyntax.MYSQL && isOlderThan(lease);
	}

	/** The claim of CORRECTNESS has an exact test. */
	private boolean isOlderThan(LockLease lease) {
		return isTaken() && this.takenOn != SqlSyntax.OTHER && !this.readingAnyway
				&& lease.mode() == LockMode.EFFICIENCY
				&& ManagedLease.of(lease).acquisition().wasGrantedAfter(this.takenAt) && DataLocks.includes(lease);
	}

	/** At SERIALIZABLE, the database itself prevents a wrong result. */
	private boolean isRepeatable() throws SQLException {
		if (this.repeatable == null) {
			this.repeatable = (this.chosen != null && this.takenOn == SqlSyntax.MYSQL) ? this.chosen
					: Boolean.valueOf(this.target.getTransactionIsolation() == Connection.TRANSACTION_REPEATABLE_READ);
		}
		return this.repeatable;
	}

	@Override
	public void readAnyway(Runnable queries) {
		boolean before = this.readingAnyway;
		this.readingAnyway = true;
		try {
			queries.run();
		}
		finally {
			this.readingAnyway = before;
		}
	}

	@Override
	public void checkBeforeQuery(Runnable check) {
		this.checks.add(check);
	}

	@Override
	public boolean hasPendingCheck() {
		return !this.checks.isEmpty();
	}

	@Override
	public boolean hasOnlyWritten() {
		return !isTaken() && !this.blind;
	}

}
