package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Lets the library reach past its own wrapper of a connection, which would take those
 * calls for the application's. Other wrappers may lie around it.
 */
public interface ConnectionWrapper {

	Connection target();

	/** Note that the open writes need no further claim. */
	void forgetWrites();

	/** Return the connection beneath all of the library's wrappers. */
	static Connection beneath(Connection connection) throws SQLException {
		return connection.isWrapperFor(ConnectionWrapper.class)
				? beneath(connection.unwrap(ConnectionWrapper.class).target()) : connection;
	}

	/** Commit writes for which the library has just claimed. */
	static void commitClaimed(Connection connection) throws SQLException {
		if (connection.isWrapperFor(ConnectionWrapper.class)) {
			connection.unwrap(ConnectionWrapper.class).forgetWrites();
		}
		connection.commit();
	}

}
