package org.lockspring.jdbc;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/**
 * Runs statements outside of the caller's transaction. Each statement commits at once:
 * all other clients see its result, and no rollback of the caller undoes it.
 */
final class AutoCommitDataSource extends DelegatingDataSource {

	private static final long MAX_PAUSE = Duration.ofMillis(20).toNanos();

	private final Duration timeout;

	/**
	 * Create an instance. Does not connect.
	 * @param timeout the timeout of one statement and its repetitions
	 */
	AutoCommitDataSource(DataSource target, Duration timeout) {
		super(target);
		this.timeout = timeout;
	}

	/**
	 * Run JDBC templates that use this data source. They share one connection.
	 * @throws DataAccessException if there is no connection, or as the templates do
	 */
	<T> T call(Function<JdbcDialect, T> templates) {
		try (Connection connection = forWriting(obtainTargetDataSource()::getConnection)) {
			JdbcDialect dialect = JdbcDialect.of(connection);
			boolean autoCommit = connection.getAutoCommit();
			int networkTimeout = connection.getNetworkTimeout();
			// Unbound, a template would keep it until the caller's transaction ends
			TransactionSynchronizationManager.bindResource(this, new ConnectionHolder(connection));
			try {
				// For an unreachable server. The timeout of a statement ends earlier,
				// because it keeps the connection alive
				long limit = Math.min(this.timeout.plusSeconds(1).toMillis(), Integer.MAX_VALUE);
				if (networkTimeout == 0 || networkTimeout > limit) {
					connection.setNetworkTimeout(Runnable::run, (int) limit);
				}
				if (!autoCommit) {
					connection.setAutoCommit(true);
				}
				return retry(() -> templates.apply(dialect));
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
	 * Run JDBC templates that may run twice without harm. If their connection breaks
	 * before the timeout, they are repeated once on another one, because the server may
	 * still respond.
	 * @throws DataAccessException if there is no connection, or as the templates do
	 */
	<T> T callRepeatable(Function<JdbcDialect, T> templates) {
		long deadline = System.nanoTime() + this.timeout.toNanos();
		try {
			return call(templates);
		}
		catch (CannotGetJdbcConnectionException ex) {
			throw ex;
		}
		catch (DataAccessResourceFailureException | RecoverableDataAccessException ex) {
			if (deadline - System.nanoTime() < 0) {
				throw ex;
			}
			return call(templates);
		}
	}

	/**
	 * Run statements, and repeat them until the timeout if the database has rolled them
	 * back in favor of other statements.
	 */
	<T> T retry(Supplier<T> statements) {
		long deadline = System.nanoTime() + this.timeout.toNanos();
		while (true) {
			try {
				return statements.get();
			}
			catch (DataAccessException ex) {
				if (!LockFailure.isConcurrent(ex) || deadline - System.nanoTime() < 0
						|| Thread.currentThread().isInterrupted()) {
					throw ex;
				}
				LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(MAX_PAUSE));
			}
		}
	}

	private static void restore(Connection connection, boolean autoCommit, int networkTimeout) {
		try {
			connection.setNetworkTimeout(Runnable::run, networkTimeout);
			if (!autoCommit) {
				connection.setAutoCommit(false);
			}
		}
		catch (SQLException ex) {
			// The connection is broken, and the pool removes it
		}
	}

	/**
	 * Return the data source that the calling thread would use to write.
	 * @throws SQLException if the routing data source cannot choose one
	 */
	static DataSource route(AbstractRoutingDataSource routing) throws SQLException {
		Method route = Objects
			.requireNonNull(ReflectionUtils.findMethod(routing.getClass(), "determineTargetDataSource"));
		ReflectionUtils.makeAccessible(route);
		return forWriting(() -> (DataSource) Objects.requireNonNull(ReflectionUtils.invokeMethod(route, routing)));
	}

	/**
	 * Return whether a data source has a database for the calling thread. Does not
	 * connect.
	 */
	static boolean hasRoute(@Nullable DataSource dataSource) {
		if (dataSource instanceof DelegatingDataSource delegating) {
			return hasRoute(delegating.getTargetDataSource());
		}
		try {
			return !(dataSource instanceof AbstractRoutingDataSource routing) || hasRoute(route(routing));
		}
		catch (SQLException ex) {
			return false;
		}
	}

	/**
	 * Open a connection, or choose a database, as if the caller's transaction could
	 * write. A routing data source may choose a replica for a read-only transaction.
	 */
	private static <T> T forWriting(Callable<T> opening) throws SQLException {
		boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
		TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
		try {
			return opening.call();
		}
		catch (Exception ex) {
			throw new SQLTransientConnectionException(ex.getMessage(), LockFailure.NOT_CONNECTED, ex);
		}
		finally {
			TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
		}
	}

}
