package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlError;

import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The writes by callbacks of a completed transaction, on its connection. These writes
 * keep their row locks and their snapshot until Spring returns the connection, which
 * commits them only if it restores auto-commit. A lock does the same when it begins and
 * when it ends.
 */
public final class TrailingWrites {

	private TrailingWrites() {
	}

	/** End the writes before a new transaction, which could wait for their row locks. */
	public static void end(DataSource dataSource, LockTables tables) {
		if (OpenTransaction.hasCompleted(dataSource) && !commit(dataSource, tables, null)) {
			new JdbcTemplate(dataSource).execute((ConnectionCallback<Boolean>) (writes) -> {
				if (!writes.getAutoCommit()) {
					writes.rollback();
				}
				return true;
			});
		}
	}

	/**
	 * Commit the writes if the return of the connection would.
	 * @param claims runs in a transaction that ends with the commit or after it;
	 * {@code null} if there is no token to claim
	 * @return whether there was a commit
	 */
	public static boolean commit(DataSource dataSource, LockTables tables, @Nullable Consumer<DataSource> claims) {
		if (!OpenTransaction.restoresAutoCommit(dataSource)) {
			return false;
		}
		try {
			Connection writes = OpenTransaction.connection(dataSource);
			return !writes.getAutoCommit() && !writes.isReadOnly() && commit(writes, dataSource, tables, claims);
		}
		catch (SQLException ex) {
			throw new UncategorizedSQLException("Commit the writes of a transaction's callback", null, ex);
		}
	}

	private static boolean commit(Connection writes, DataSource dataSource, LockTables tables,
			@Nullable Consumer<DataSource> claims) throws SQLException {
		try {
			if (claims != null && refusesNewerRows(session(writes, tables))) {
				commitBeside(writes, dataSource, claims);
				return true;
			}
			if (claims != null) {
				// The timeout of the completed transaction must not apply
				claims.accept(new SingleConnectionDataSource(writes, true));
			}
			ConnectionWrapper.commitClaimed(writes);
			return true;
		}
		catch (RuntimeException | SQLException ex) {
			writes.rollback();
			// An error that the callback has ignored discards its writes in any case
			if (((ex instanceof SQLException) ? ex : ex.getCause()) instanceof SQLException cause
					&& session(writes, tables).classify(cause) == SqlError.ABORTED) {
				return false;
			}
			throw ex;
		}
	}

	/**
	 * Return whether a valid claim could fail because its row has changed since the
	 * snapshot.
	 */
	private static boolean refusesNewerRows(JdbcSession writes) {
		return writes.dialect().refusesNewerRows(writes);
	}

	private static JdbcSession session(Connection writes, LockTables tables) throws SQLException {
		return new JdbcSession(new SingleConnectionDataSource(writes, true), JdbcSession.database(writes, tables));
	}

	private static void commitBeside(Connection writes, DataSource dataSource, Consumer<DataSource> claims)
			throws SQLException {
		try (Connection second = dataSource.getConnection()) {
			second.setAutoCommit(false);
			try {
				claims.accept(new SingleConnectionDataSource(second, true));
				ConnectionWrapper.commitClaimed(writes);
			}
			finally {
				second.setAutoCommit(true);
			}
		}
	}

}
