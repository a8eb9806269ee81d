package org.lockspring.autoconfigure.internal.jdbc;

import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariConfigMXBean;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.DruidConnections;
import org.lockspring.jdbc.internal.OwnPool;
import org.lockspring.sql.internal.ConnectionErrors;

import org.springframework.boot.jdbc.DataSourceUnwrapper;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.datasource.AbstractDataSource;

/**
 * A small copy of the application's pool, which follows its database user. It keeps no
 * minimum of connections, so it connects only for a request. This class needs HikariCP.
 */
final class DerivedPool extends AbstractDataSource implements OwnPool {

	private static final int SIZE = 5;

	private static final long MIN_TIMEOUT_MILLIS = 250;

	/** A table that is really missing must not cost a connection for each request. */
	private static final long MIN_EVICTION_INTERVAL = Duration.ofSeconds(1).toNanos();

	/** Every connection to an unnamed H2 database opens a database of its own. */
	private static final Pattern PRIVATE_DATABASE = Pattern.compile("jdbc:h2:mem:(;.*)?");

	private final DataSource origin;

	private final Duration timeout;

	private final BooleanSupplier stopped;

	/** Requests share it, so that a stop does not abort their connections. */
	private final ReadWriteLock usage = new ReentrantReadWriteLock();

	private final PoolTurns turns = new PoolTurns(SIZE, Duration.ofMillis(50));

	private volatile HikariDataSource pool;

	/** The credentials after the last complete rotation. */
	private Login settled;

	private long evictedAt = System.nanoTime() - MIN_EVICTION_INTERVAL;

	DerivedPool(DataSource origin, String name, Duration timeout, BooleanSupplier stopped) {
		this.origin = origin;
		this.timeout = timeout;
		this.stopped = stopped;
		this.pool = copy(origin, name, timeout);
		this.settled = Login.of(this.pool);
	}

	static boolean canCopy(DataSource application) {
		if (DruidConnections.isPlainPool(application)) {
			return !PRIVATE_DATABASE.matcher(new DruidConnections(application).url()).matches();
		}
		return application instanceof HikariDataSource pool && pool.getClass() == HikariDataSource.class
				&& !PRIVATE_DATABASE.matcher(String.valueOf(pool.getJdbcUrl())).matches();
	}

	static void resume(DataSource application) {
		HikariDataSource pool = DataSourceUnwrapper.unwrap(application, HikariConfigMXBean.class,
				HikariDataSource.class);
		if (pool != null && pool.getHikariPoolMXBean() != null) {
			pool.getHikariPoolMXBean().resumePool();
		}
	}

	private static HikariDataSource copy(DataSource application, String name, Duration timeout) {
		HikariDataSource pool = new HikariDataSource();
		if (application instanceof HikariDataSource origin) {
			origin.copyStateTo(pool);
			PostgreSqlLogins.limit(pool, timeout);
			MySqlStatementCache.enable(pool);
		}
		else {
			pool.setDataSource(new DruidConnections(application));
		}
		pool.setPoolName((pool.getPoolName() != null) ? pool.getPoolName() + "-" + name : name);
		pool.setRegisterMbeans(false);
		pool.setMaximumPoolSize(SIZE);
		pool.setMinimumIdle(0);
		pool.setIdleTimeout(Duration.ofMinutes(1).toMillis());
		pool.setConnectionTimeout(
				Math.min(pool.getConnectionTimeout(), Math.max(MIN_TIMEOUT_MILLIS, timeout.toMillis())));
		pool.setValidationTimeout(Math.min(pool.getValidationTimeout(), pool.getConnectionTimeout()));
		pool.setInitializationFailTimeout(-1);
		pool.setLeakDetectionThreshold(0);
		pool.setAutoCommit(true);
		pool.setReadOnly(false);
		// No isolation level: behind a proxy, it would stay on the application's
		// sessions
		return pool;
	}

	@Override
	public <T> T serve(Supplier<T> request) {
		return this.turns.run(() -> send(request));
	}

	private <T> T send(Supplier<T> request) {
		this.usage.readLock().lock();
		try {
			return request.get();
		}
		catch (BadSqlGrammarException ex) {
			// A dropped user keeps its connections, but loses the tables. Only that shows
			// a rotation in a provider of credentials, in a driver or in Druid
			evictAfterRefusal();
			return request.get();
		}
		catch (DataAccessException ex) {
			if (concernsAllConnections(ex)) {
				evictAfterRefusal();
			}
			throw ex;
		}
		finally {
			this.usage.readLock().unlock();
			disconnectIfStopped(Duration.ZERO);
		}
	}

	/**
	 * Return whether a connection may be silent, or leads to a read-only server. The
	 * others would each cost another request, or fail until their lifetime ends.
	 */
	private boolean concernsAllConnections(DataAccessException ex) {
		HikariPoolMXBean started = this.pool.getHikariPoolMXBean();
		if (ex instanceof CannotGetJdbcConnectionException) {
			// If there is no queue, the test of an idle connection has used up the time
			return started != null && started.getThreadsAwaitingConnection() == 0 && hasIdleConnection();
		}
		// MySQL's driver reports a silent socket as the timeout of its statement
		return ex instanceof QueryTimeoutException || ex.contains(SocketTimeoutException.class)
				|| (ex.getMostSpecificCause() instanceof SQLException cause
						&& ConnectionErrors.isReadOnly(cause.getSQLState(), cause.getErrorCode()));
	}

	@Override
	public Connection getConnection() throws SQLException {
		// Repeated, in case they change between the reads of name and password
		while (this.origin instanceof HikariDataSource hikari && !Login.of(hikari).equals(Login.of(this.pool))) {
			copyCredentials(hikari);
		}
		try {
			return this.pool.getConnection();
		}
		catch (SQLTransientConnectionException ex) {
			// HikariCP's message has only the timeout
			throw (ex.getCause() instanceof SQLException reason) ? new SQLTransientConnectionException(
					ex.getMessage() + ": " + reason.getMessage(), ex.getSQLState(), ex.getErrorCode(), reason) : ex;
		}
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		throw new SQLFeatureNotSupportedException("The connections of the locks use the credentials of the "
				+ "application's pool. Call getConnection() without arguments");
	}

	private synchronized void copyCredentials(HikariDataSource hikari) {
		Login login = Login.of(hikari);
		this.pool.setUsername(login.username());
		this.pool.setPassword(login.password());
		// They are set one after the other. In between, only the old connections work
		if (!Objects.equals(login.username(), this.settled.username())
				&& !Objects.equals(login.password(), this.settled.password())) {
			this.settled = login;
			evict();
		}
	}

	private synchronized void evictAfterRefusal() {
		long now = System.nanoTime();
		if (now - this.evictedAt >= MIN_EVICTION_INTERVAL) {
			this.evictedAt = now;
			evict();
		}
	}

	boolean hasIdleConnection() {
		HikariPoolMXBean started = this.pool.getHikariPoolMXBean();
		return started != null && started.getIdleConnections() > 0;
	}

	private void evict() {
		HikariPoolMXBean started = this.pool.getHikariPoolMXBean();
		if (started != null) {
			started.softEvictConnections();
		}
	}

	@Override
	public boolean isStopped() {
		return this.stopped.getAsBoolean();
	}

	/**
	 * Waits for running requests. One that outlasts the timeout disconnects at its end.
	 */
	void disconnectIfStopped() {
		disconnectIfStopped(this.timeout);
	}

	/**
	 * Replace the pool with one that has not started. A suspended pool would block a
	 * release, and an eviction does not wait until the connections are closed.
	 */
	private void disconnectIfStopped(Duration wait) {
		if (!isStopped()) {
			return;
		}
		// HikariCP abandons its shutdown on an interrupted thread
		boolean interrupted = Thread.interrupted();
		try {
			if (this.usage.writeLock().tryLock(wait.toMillis(), TimeUnit.MILLISECONDS)) {
				try {
					replacePool();
				}
				finally {
					this.usage.writeLock().unlock();
				}
			}
		}
		catch (InterruptedException ex) {
			interrupted = true;
		}
		if (interrupted) {
			Thread.currentThread().interrupt();
		}
	}

	private synchronized void replacePool() {
		HikariDataSource used = this.pool;
		if (!used.isClosed()) {
			HikariDataSource unstarted = new HikariDataSource();
			used.copyStateTo(unstarted);
			this.pool = unstarted;
			used.close();
		}
	}

	@Override
	public synchronized void close() {
		this.pool.close();
	}

	private record Login(@Nullable String username, @Nullable String password) {

		static Login of(HikariDataSource pool) {
			return new Login(pool.getUsername(), pool.getPassword());
		}

	}

}
