package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

import javax.sql.DataSource;

import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The transaction of the current thread.
 */
final class OpenTransaction {

	private OpenTransaction() {
	}

	/** Return whether a transaction that can write is open on a data source. */
	static boolean canWrite(DataSource dataSource) {
		if (!TransactionSynchronizationManager.isActualTransactionActive()
				|| !TransactionSynchronizationManager.isSynchronizationActive()
				|| TransactionSynchronizationManager.isCurrentTransactionReadOnly()
				|| !(TransactionSynchronizationManager.getResource(dataSource) instanceof ConnectionHolder)
				|| hasCompleted(dataSource)) {
			return false;
		}
		Connection connection = connection(dataSource);
		try {
			// In auto-commit mode, the transaction belongs to another data source
			return !connection.getAutoCommit() && !connection.isReadOnly();
		}
		catch (SQLException ex) {
			throw new UncategorizedSQLException("Inspect the open transaction", null, ex);
		}
	}

	/**
	 * Return whether the transaction on a data source has completed, and runs its
	 * callbacks. Spring still reports it as active, so the transaction fence binds its
	 * status meanwhile.
	 */
	static boolean hasCompleted(DataSource dataSource) {
		Object holder = TransactionSynchronizationManager.getResource(dataSource);
		return TransactionSynchronizationManager.getResourceMap()
			.keySet()
			.stream()
			.anyMatch((key) -> key instanceof DefaultTransactionStatus status && !status.isCompleted()
					&& status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc
					&& jdbc.hasConnectionHolder() && jdbc.getConnectionHolder().equals(holder));
	}

	/** Return the connection of the open transaction, which must not be closed. */
	static Connection connection(DataSource dataSource) {
		Connection connection = DataSourceUtils.getConnection(dataSource);
		DataSourceUtils.releaseConnection(connection, dataSource);
		return connection;
	}

}
