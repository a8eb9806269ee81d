package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.RequestCommits;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.transaction.internal.TransactionConflictException;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs statements outside of the caller's transaction. Each statement commits at once:
 * all other clients see its result, and no rollback of the caller undoes it.
 */
public final class AutoCommitDataSource extends DelegatingDataSource {

	private static final long MAX_PAUSE = Duration.ofMillis(20).toNanos();

	private final Duration timeout;

	private final LockTables tables;

	/** Whether the driver of each database supports a network timeout. */
	private final Map<SqlDatabase, Boolean> networkTimeouts = new ConcurrentHashMap<>();

	/**
	 * Create an instance. Does not connect.
	 * @param timeout the timeout of one statement and its repetitions
	 */
	public AutoCommitDataSource(DataSource target, Duration timeout, LockTables tables) {
		super(target);
		this.tables = tables;
		this.timeout = timeout;
	}

	/** Return an instance with the same settings for other connections. */
	public AutoCommitDataSource on(DataSource target) {
		return new AutoCommitDataSource(target, this.timeout, this.tables);
	}

	/**
	 * Run statements that share one connection.
	 * @throws DataAccessException if there is no connection, or as the statements do
	 */
	public <T> T call(Function<JdbcSession, T> statements) {
		return call(statements, LockFailure::isConcurrent);
	}

	/** As {@link #call}, but in one transaction of their own. */
	public <T> T callTogether(Function<JdbcSession, T> statements) {
		return call((session) -> session.inTransaction(() -> statements.apply(session)));
	}

	/** As {@link #call}, but gives the connection up as soon as a row is blocked. */
	public <T> T callUnlessBlocked(Function<JdbcSession, T> statements) {
		return call(statements, (ex) -> LockFailure.isConcurrent(ex) && !(ex instanceof RowBlockedException));
	}

	/** Return whether periodic work must not connect. */
	public boolean isStopped() {
		return getTargetDataSource() instanceof OwnPool pool && pool.isStopped();
	}

	/**
	 * As {@link #call(Function)}, but repeats the statements only after some failures.
	 */
	<T> T call(Function<JdbcSession, T> statements, Predicate<DataAccessException> repeatable) {
		return (obtainTargetDataSource() instanceof OwnPool pool) ? pool.serve(() -> connect(statements, repeatable))
				: RequestCommits.ignoring(() -> connect(statements, repeatable));
	}

	private <T> T connect(Function<JdbcSession, T> statements, Predicate<DataAccessException> repeatable) {
		try (Connection connection = Routing.forWriting(obtainTargetDataSource()::getConnection)) {
			JdbcSession session = JdbcSession.on(connection, this, this.tables, this.timeout);
			boolean autoCommit = connection.getAutoCommit();
			Integer networkTimeout = hasNetworkTimeout(session.database(), connection) ? connection.getNetworkTimeout()
					: null;
			// Unbound, a template would keep it until the caller's transaction ends
			TransactionSynchronizationManager.bindResource(this, new ConnectionHolder(connection));
			try {
				// For an unreachable server. The timeout of a statement ends earlier,
				// because it keeps the connection alive
				long limit = Math.min((JdbcSession.seconds(this.timeout) + 1L) * 1000, Integer.MAX_VALUE);
				if (networkTimeout != null && (networkTimeout == 0 || networkTimeout > limit)) {
					connection.setNetworkTimeout(Runnable::run, (int) limit);
				}
				if (!autoCommit) {
					connection.setAutoCommit(true);
				}
				return retry(() -> statements.apply(session), repeatable);
			}
			finally {
				TransactionSynchronizationManager.unbindResource(this);
				restore(connection, autoCommit, networkTimeout);
			}
		}
		catch (SQLException ex) {
			throw new CannotGetJdbcConnectionException("There is no usable connection: " + ex.getMessage(), ex);
		}
	}

	/**
	 * Run statements that may run twice without harm. If their connection breaks before
	 * the timeout, they are repeated once on another one, because the server may still
	 * respond.
	 * @throws DataAccessException if there is no connection, or as the statements do
	 */
	public <T> T callRepeatable(Function<JdbcSession, T> statements) {
		long deadline = System.nanoTime() + this.timeout.toNanos();
		try {
			return call(statements);
		}
		catch (CannotGetJdbcConnectionException ex) {
			throw ex;
		}
		catch (DataAccessResourceFailureException | RecoverableDataAccessException ex) {
			if (deadline - System.nanoTime() < 0) {
				throw ex;
			}
			return call(statements);
		}
	}

	/**
	 * Run statements, and repeat them until the timeout if the database has rolled them
	 * back in favor of other statements.
	 */
	public <T> T retry(Supplier<T> statements) {
		return retry(statements, LockFailure::isConcurrent);
	}

	private <T> T retry(Supplier<T> statements, Predicate<DataAccessException> repeatable) {
		long deadline = System.nanoTime() + this.timeout.toNanos();
		while (true) {
			try {
				return statements.get();
			}
			catch (DataAccessException ex) {
				if (!repeatable.test(ex)
						|| (ex instanceof TransactionConflictException conflict && conflict.isRefusal())
						|| deadline - System.nanoTime() < 0 || Thread.currentThread().isInterrupted()) {
					throw ex;
				}
				LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(MAX_PAUSE));
			}
		}
	}

	private boolean hasNetworkTimeout(SqlDatabase database, Connection connection) throws SQLException {
		Boolean supported = this.networkTimeouts.get(database);
		if (supported == null) {
			// HikariCP would take the refusal for a broken connection, and close it
			Connection driver = connection.isWrapperFor(Connection.class) ? connection.unwrap(Connection.class)
					: connection;
			try {
				driver.setNetworkTimeout(Runnable::run, driver.getNetworkTimeout());
				supported = true;
			}
			catch (SQLFeatureNotSupportedException ex) {
				supported = false;
			}
			this.networkTimeouts.put(database, supported);
		}
		return supported;
	}

	private static void restore(Connection connection, boolean autoCommit, @Nullable Integer networkTimeout) {
		try {
			if (networkTimeout != null) {
				connection.setNetworkTimeout(Runnable::run, networkTimeout);
			}
			if (!autoCommit) {
				connection.setAutoCommit(false);
			}
		}
		catch (SQLException ex) {
			// The connection is broken, and the pool removes it
		}
	}

}
