package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.sql.internal.ConnectionErrors;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Lets the commit fail if a statement of the library has received the error that ended a
 * transaction. A driver that reconnects reports that error only once, so the application
 * would continue, and commit only its later writes.
 */
public final class LostTransactions {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.jdbc.JdbcFencingGuard");

	private LostTransactions() {
	}

	/** Return whether an error, or one of its causes, reports a lost connection. */
	public static boolean isDisconnection(Throwable error) {
		return Stream.iterate(error, Objects::nonNull, Throwable::getCause)
			.anyMatch((cause) -> cause instanceof SQLException sql && ConnectionErrors.includes(sql.getSQLState()));
	}

	/** Call this for each error that the library gets on the application's connection. */
	public static void failed(Connection connection, SQLException error) {
		if (isDisconnection(error)) {
			close(connection, error);
		}
	}

	/**
	 * Close the connection of a lost transaction, as a driver without failover does. That
	 * also reaches a transaction that is suspended, or belongs to another thread.
	 */
	public static void close(Connection connection, Exception error) {
		try {
			if (connection.isClosed() || connection.getAutoCommit()) {
				return;
			}
			TransactionState.current()
				.status()
				.ifPresent((status) -> TransactionState.current().checkLast(new Check(status, "")));
			logger.warn("A statement of the lock has failed, and its transaction may be lost. The connection is "
					+ "closed, so that the rest of the transaction cannot commit: " + error.getMessage());
			// Some drivers ignore the abort, and one with a pool takes a close for a
			// return
			try (Connection physical = DataSourceUtils.getTargetConnection(ConnectionWrapper.beneath(connection))
				.unwrap(Connection.class)) {
				physical.abort(Runnable::run);
			}
		}
		catch (SQLException ex) {
			logger.debug("The connection of a lost transaction has ended", ex);
		}
	}

	/**
	 * Let the commit of the thread's transaction fail if an error has aborted it. A
	 * read-only transaction has nothing to lose.
	 */
	public static void checkBeforeCommit() {
		TransactionState.current()
			.status()
			.filter((status) -> !status.isReadOnly())
			.ifPresent((status) -> TransactionState.current().checkLast(new Check(status, "SELECT 1")));
	}

	/**
	 * A commit can silently do nothing: on PostgreSQL after an error, and with MariaDB's
	 * driver 3.4.1 on a closed connection.
	 *
	 * @param query must succeed; empty to only ask the driver
	 */
	private record Check(TransactionStatus transaction, String query) implements Runnable {

		@Override
		public void run() {
			if (this.transaction instanceof DefaultTransactionStatus status && !status.isRollbackOnly()
					&& status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc
					&& jdbc.hasConnectionHolder()) {
				try (Statement statement = jdbc.getConnectionHolder().getConnection().createStatement()) {
					if (!this.query.isEmpty()) {
						statement.execute(this.query);
					}
				}
				catch (SQLException ex) {
					// After a TransactionException, Spring would not roll back
					throw new RecoverableDataAccessException("A statement of the lock has failed, and the database has "
							+ "rolled the transaction back. Run the whole transaction again", ex);
				}
			}
		}

	}

}
