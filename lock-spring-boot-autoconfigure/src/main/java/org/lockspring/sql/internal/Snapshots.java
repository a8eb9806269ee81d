package org.lockspring.sql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

import org.lockspring.LockLease;

/** The snapshot of a connection's transaction, as the library's wrapper has seen it. */
public interface Snapshots {

	/** Return those of a connection; empty unless it is observed. */
	static Optional<Snapshots> of(Connection connection) {
		try {
			return connection.isWrapperFor(Snapshots.class) ? Optional.of(connection.unwrap(Snapshots.class))
					: Optional.empty();
		}
		catch (SQLException ex) {
			return Optional.empty(); // it is closed
		}
	}

	/**
	 * Return an {@code EFFICIENCY} lease whose last holder may have committed after the
	 * snapshot was taken. Only then may the server be asked, once in a transaction.
	 */
	Optional<LockLease> findNewer(List<? extends LockLease> leases);

	/**
	 * Return whether an update may overwrite such a commit unnoticed. Sends no request.
	 */
	boolean mayOverwriteNewer(LockLease lease);

	/** Run queries of the library, which may read an older snapshot. */
	void readAnyway(Runnable queries);

	/**
	 * Leave a check that would take the snapshot to the first statement that can take it
	 * anyway. That statement fails unless the check passes.
	 */
	void checkBeforeQuery(Runnable check);

	/** Run such checks now, because the claim is about to write its token. */
	void runChecks();

	/** Return whether such a check has yet to run. */
	boolean hasPendingCheck();

	/** Return whether the transaction has run nothing that may take a snapshot. */
	boolean hasOnlyWritten();

}
