package org.lockspring.jdbc.internal;

import java.sql.Connection;

import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The connection of a transaction that may be suspended, or belong to another thread. Its
 * code does not see the errors of these statements.
 */
public final class BorrowedConnection extends SingleConnectionDataSource {

	public BorrowedConnection(Connection connection) {
		super(connection, true);
	}

}
