package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.core.internal.hook.DataLocks;
import org.lockspring.internal.ManagedLease;
import org.lockspring.sql.internal.Snapshots;
import org.lockspring.transaction.internal.TestTransactions;

import org.springframework.jdbc.UncategorizedSQLException;

/**
 * Follows the snapshots of one connection. At REPEATABLE READ, MySQL and MariaDB take one
 * with a transaction's first plain query, and let it overwrite newer rows.
 */
final class ObservedSnapshot implements Snapshots {

	private final Connection target;

	private final Deque<Runnable> checks = new ArrayDeque<>(0);

	private State state = State.NONE;

	/** A {@link System#nanoTime()} just before the first query. */
	private long takenAt;

	/** Whether the queries of this transaction share a snapshot, once that is known. */
	private @Nullable Boolean repeatable;

	/** Whether the application can use the connection unseen. */
	private boolean blind;

	private boolean readingAnyway;

	ObservedSnapshot(Connection target) {
		this.target = target;
	}

	boolean isTaken() {
		return this.state == State.TAKEN;
	}

	/** Call this before each statement of the application in a transaction. */
	void before(SqlKind kind) {
		if (kind == SqlKind.QUERY || kind == SqlKind.PROGRAM) {
			runChecks();
		}
	}

	/** A check that fails stays, so that no later query gets past it. */
	private void runChecks() {
		while (!this.checks.isEmpty()) {
			this.checks.getFirst().run();
			this.checks.pollFirst();
		}
	}

	/** Note a statement that has begun in a transaction at some time. */
	void after(SqlKind kind, long begin) {
		if (kind == SqlKind.QUERY && !isTaken()) {
			this.state = State.TAKEN;
			this.takenAt = begin;
		}
		else if (kind == SqlKind.DDL || (kind == SqlKind.PROGRAM && !isTaken())) {
			this.state = State.UNKNOWN;
		}
	}

	void transactionEnded() {
		this.state = State.NONE;
		this.repeatable = null;
		this.checks.clear();
	}

	/** Note that the application has reached past the wrapper. */
	void loseSight() {
		runChecks();
		this.blind = true;
	}

	@Override
	public Optional<LockLease> findNewer(List<? extends LockLease> leases) {
		for (LockLease lease : leases) {
			if (mayPrecede(lease)) {
				// The application does not have a test's transaction in production
				return (!TestTransactions.isCurrent() && isRepeatable()) ? Optional.of(lease) : Optional.empty();
			}
		}
		return Optional.empty();
	}

	/** The claim of CORRECTNESS has an exact test. */
	@Override
	public boolean mayPrecede(LockLease lease) {
		return isTaken() && !this.blind && !this.readingAnyway && lease.mode() == LockMode.EFFICIENCY
				&& ManagedLease.of(lease).acquisition().wasGrantedAfter(this.takenAt) && DataLocks.includes(lease);
	}

	/** At SERIALIZABLE, every query locks the newest rows. */
	private boolean isRepeatable() {
		try {
			if (this.repeatable == null) {
				this.repeatable = isInnoDb(this.target)
						&& this.target.getTransactionIsolation() == Connection.TRANSACTION_REPEATABLE_READ;
			}
			return this.repeatable;
		}
		catch (SQLException ex) {
			LostTransactions.failed(this.target, ex);
			throw new UncategorizedSQLException("Ask for the isolation level", null, ex);
		}
	}

	/** Drivers know this without a request. */
	static boolean isInnoDb(Connection connection) throws SQLException {
		String name = String.valueOf(connection.getMetaData().getDatabaseProductName()).toLowerCase(Locale.ROOT);
		return name.contains("mysql") || name.contains("mariadb");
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
		return this.state == State.NONE && !this.blind;
	}

	private enum State {

		NONE, TAKEN, UNKNOWN

	}

}
