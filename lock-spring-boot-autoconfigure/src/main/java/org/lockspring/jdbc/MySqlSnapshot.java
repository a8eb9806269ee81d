package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** The snapshot of a MySQL or MariaDB transaction, which its first query takes. */
final class MySqlSnapshot {

	private static final int TRANSACTION_IN_PROGRESS = 1568;

	private MySqlSnapshot() {
	}

	/**
	 * Return whether the transaction may have a snapshot, without taking one: that would
	 * hide later commits from the application.
	 */
	static boolean mayExist(Connection connection) throws SQLException {
		if (connection.getTransactionIsolation() < Connection.TRANSACTION_REPEATABLE_READ) {
			return false;
		}
		try (Statement statement = connection.createStatement()) {
			if (connection.getMetaData().getDatabaseProductName().contains("MariaDB")) {
				try (ResultSet result = statement.executeQuery("SELECT @@in_transaction")) {
					return result.next() && result.getBoolean(1);
				}
			}
			// MySQL has no such variable. This changes nothing, and fails once a table
			// has been used
			statement.execute("SET TRANSACTION READ WRITE");
			return false;
		}
		catch (SQLException ex) {
			if (ex.getErrorCode() != TRANSACTION_IN_PROGRESS) {
				throw ex;
			}
			return true;
		}
	}

	/**
	 * Return whether a row that is newer than the snapshot cannot be written, an option
	 * of MariaDB.
	 */
	static boolean restrictsWrites(Connection connection) throws SQLException {
		try (Statement statement = connection.createStatement();
				ResultSet result = statement.executeQuery("SHOW VARIABLES LIKE 'innodb_snapshot_isolation'")) {
			return result.next() && "ON".equals(result.getString(2));
		}
	}

}
