package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;

import javax.sql.DataSource;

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
final class TrailingWrites {

	private TrailingWrites() {
	}

	/** End the writes before a new transaction, which could wait for their row locks. */
	static void end(DataSource dataSource) {
		if (OpenTransaction.hasCompleted(dataSource) && !commit(dataSource, (transaction) -> {
		})) {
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
	 * @param claims runs in a second transaction, which stays open during the commit. In
	 * that of the writes, an old snapshot could make a valid claim fail
	 * @return whether there was a commit
	 */
	static boolean commit(DataSource dataSource, Consumer<DataSource> claims) {
		if (!OpenTransaction.hasCompleted(dataSource)) {
			return false;
		}
		try {
			Connection writes = OpenTransaction.connection(dataSource);
			return !writes.getAutoCommit() && !writes.isReadOnly() && commit(writes, dataSource, claims);
		}
		catch (SQLException ex) {
			throw new UncategorizedSQLException("Commit the writes of a transaction's callback", null, ex);
		}
	}

	private static boolean commit(Connection writes, DataSource dataSource, Consumer<DataSource> claims)
			throws SQLException {
		try (Connection second = dataSource.getConnection()) {
			if (!second.getAutoCommit()) {
				return false;
			}
			second.setAutoCommit(false);
			try {
				claims.accept(new SingleConnectionDataSource(second, true));
				writes.commit();
				return true;
			}
			finally {
				second.setAutoCommit(true);
			}
		}
		catch (RuntimeException | SQLException ex) {
			writes.rollback();
			throw ex;
		}
	}

}
