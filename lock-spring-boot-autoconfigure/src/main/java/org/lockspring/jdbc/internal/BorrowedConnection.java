package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.util.function.Function;

import javax.sql.DataSource;

import org.lockspring.sql.SqlDatabase;

import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The connection of a transaction that may be suspended, or belong to another thread. Its
 * code does not see the errors of these statements.
 */
public final class BorrowedConnection extends SingleConnectionDataSource {

	public BorrowedConnection(Connection connection) {
		super(connection, true);
	}

	/** Run statements on a connection, without the timeout of any transaction. */
	public static <T> T call(Connection connection, SqlDatabase database, Function<JdbcSession, T> statements) {
		DataSource single = new BorrowedConnection(connection);
		// An unbound data source would add a callback to the transaction each time
		TransactionSynchronizationManager.bindResource(single, new ConnectionHolder(connection));
		try {
			return statements.apply(new JdbcSession(single, database));
		}
		finally {
			TransactionSynchronizationManager.unbindResource(single);
		}
	}

}
