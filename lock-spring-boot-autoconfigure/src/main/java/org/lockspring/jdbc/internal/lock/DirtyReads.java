package org.lockspring.jdbc.internal.lock;

import java.sql.Connection;
import java.util.function.Function;

import org.lockspring.jdbc.internal.JdbcSession;

/**
 * H2 updates a row by removing and adding it. At {@code READ UNCOMMITTED}, a statement in
 * between would take a held lock for an expired one.
 */
final class DirtyReads {

	private DirtyReads() {
	}

	/**
	 * Run statements so that they miss no row.
	 * @param session has one connection, in auto-commit mode
	 */
	static <T> T avoid(JdbcSession session, Function<JdbcSession, T> statements) {
		// Other drivers may need a round trip to tell the level
		if (!session.url().startsWith("jdbc:h2:") || session
			.withConnection(Connection::getTransactionIsolation) != Connection.TRANSACTION_READ_UNCOMMITTED) {
			return statements.apply(session);
		}
		return session.withConnection((connection) -> {
			connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
			try {
				return statements.apply(session);
			}
			finally {
				connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
			}
		});
	}

}
