package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Report;
import org.lockspring.sql.internal.SqlKind;

/** The fence and the reports, as the connections of one data source need them. */
public interface ConnectionRules {

	/** Return whether anything checks the tokens of this application. */
	boolean hasGuards();

	/** Return whether a guard watches this data source. */
	boolean isGuarded();

	/** Return whether a connection is neither read-only, nor leads to a replica. */
	boolean canWrite(Connection connection);

	/** Return whether Spring keeps a connection for the thread. */
	boolean isBound(Connection connection);

	/** Return whether a connection is that of the thread's open transaction. */
	boolean isManaged(Connection connection);

	/** Run an auto-commit statement in a fenced transaction of its own. */
	@Nullable Object runFenced(Connection connection, SqlKind kind, DriverCall statement) throws Throwable;

	/**
	 * Claim for some leases, right before a commit that the fence has not checked.
	 * @return those that the claim of another transaction covers instead
	 */
	List<ManagedLease> claimBeforeCommit(Connection connection, List<ManagedLease> leases);

	/** Fail unless that other claim has lasted until the connection's last write. */
	void checkCovered(Connection connection, ManagedLease lease);

	/** The same after the commit. */
	void confirmCovered(Connection committed, ManagedLease lease);

	/**
	 * Return whether an outer transaction protects the writes of a callback. At their
	 * commit, it could no longer be kept from a takeover for just that callback.
	 */
	boolean isCoveredByOuter(ManagedLease lease);

	/** Refuse a write that the caller's transaction would commit after the release. */
	void checkWrite(List<LockLease> leases, Connection connection);

	/** Check a query that a router may have sent to a replica. */
	void checkRead(LockLease lease, Connection connection);

	void report(Report report);

}
