package org.lockspring.jpa.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientException;
import java.sql.Statement;
import java.util.Objects;
import java.util.stream.Stream;

import org.hibernate.PessimisticLockException;
import org.hibernate.dialect.CockroachDialect;
import org.hibernate.dialect.Dialect;
import org.hibernate.dialect.MySQLDialect;
import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.event.spi.EventSource;
import org.hibernate.exception.LockAcquisitionException;
import org.lockspring.transaction.internal.TransactionState;

/**
 * Keeps a failed read from aborting the caller's transaction, as it would on PostgreSQL.
 * Without a transaction, the reads on PostgreSQL get their own, which large objects need.
 */
final class AbortGuard implements AutoCloseable {

	/** JDBC forbids {@code Connection.setSavepoint} in a distributed transaction. */
	private static final String SAVEPOINT = "SAVEPOINT lock_refresh";

	/** SQL states for connections, rollbacks, resources, timeouts and cancellation. */
	private static final String OUTAGES = "(08|40|53|55|57|70|HYT).*";

	/**
	 * In MySQL and MariaDB, it rolls back only the statement, unless a setting says so.
	 */
	private static final int LOCK_WAIT_TIMEOUT = 1205;

	private final EventSource session;

	private final Connection connection;

	private final boolean active;

	private boolean ownTransaction;

	AbortGuard(EventSource session, Connection connection) {
		Dialect dialect = session.getJdbcServices().getDialect();
		this.session = session;
		this.connection = connection;
		this.active = dialect instanceof PostgreSQLDialect || dialect instanceof CockroachDialect;
		run(() -> {
			this.ownTransaction = connection.getAutoCommit();
			if (this.ownTransaction) {
				connection.setAutoCommit(false);
			}
			else {
				execute(SAVEPOINT);
			}
		});
	}

	/**
	 * Make the connection usable after a failed read. A failure of the database itself is
	 * thrown instead: it says nothing about the entity, may have rolled back the
	 * transaction, and a retry can succeed.
	 */
	void recover(Throwable failure) {
		if (failure instanceof RuntimeException thrown && causes(failure).anyMatch(AbortGuard::isOutage)) {
			// The caller may catch it, and try to commit
			if (this.session.isTransactionInProgress() && mayHaveLostWrites(failure)) {
				this.session.markForRollbackOnly();
			}
			throw thrown;
		}
		run(this.ownTransaction ? this.connection::rollback : () -> execute("ROLLBACK TO " + SAVEPOINT));
	}

	private boolean mayHaveLostWrites(Throwable failure) {
		if (this.active) {
			return !TransactionState.current().isReadOnly();
		}
		if (this.session.getJdbcServices().getDialect() instanceof MySQLDialect && causes(failure)
			.anyMatch((cause) -> cause instanceof SQLException sql && sql.getErrorCode() == LOCK_WAIT_TIMEOUT)) {
			try (Statement statement = this.connection.createStatement();
					ResultSet setting = statement.executeQuery("SELECT @@innodb_rollback_on_timeout")) {
				return !setting.next() || setting.getBoolean(1);
			}
			catch (SQLException ex) {
				failure.addSuppressed(ex);
				return true;
			}
		}
		return causes(failure).noneMatch(SQLTimeoutException.class::isInstance);
	}

	private static Stream<Throwable> causes(Throwable failure) {
		return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
	}

	/** Hibernate knows the vendors' codes for lock conflicts without a standard state. */
	private static boolean isOutage(Throwable cause) {
		return cause instanceof LockAcquisitionException || cause instanceof PessimisticLockException
				|| cause instanceof SQLTransientException || cause instanceof SQLRecoverableException
				|| cause instanceof SQLNonTransientConnectionException
				|| (cause instanceof SQLException sql && String.valueOf(sql.getSQLState()).matches(OUTAGES));
	}

	@Override
	public void close() {
		run(this.ownTransaction ? () -> this.connection.setAutoCommit(true) : () -> execute("RELEASE " + SAVEPOINT));
	}

	private void execute(String sql) throws SQLException {
		try (Statement statement = this.connection.createStatement()) {
			statement.execute(sql);
		}
	}

	private void run(Step step) {
		try {
			// A session may return its connection after each statement
			if (this.active && !this.connection.isClosed()) {
				step.run();
			}
		}
		catch (SQLException ex) {
			throw this.session.getJdbcServices()
				.getSqlExceptionHelper()
				.convert(ex, "The entities cannot be compared with the database");
		}
	}

	private interface Step {

		void run() throws SQLException;

	}

}
