package org.lockspring.autoconfigure.internal.jdbc;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.OwnPool;

import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.util.ReflectionUtils;

/**
 * Keeps virtual threads out of the pool that renewals use. While others compute, they
 * stand still with their connections, and one that stands in HikariCP's queue even blocks
 * whoever returns a connection. Each pool starts with its first request.
 */
final class SplitPool extends AbstractDataSource implements OwnPool {

	private static final @Nullable Method IS_VIRTUAL = findIsVirtual();

	private final DerivedPool platform;

	private final DerivedPool virtual;

	SplitPool(DerivedPool platform, DerivedPool virtual) {
		this.platform = platform;
		this.virtual = virtual;
	}

	private static @Nullable Method findIsVirtual() {
		try {
			return Thread.class.getMethod("isVirtual");
		}
		catch (NoSuchMethodException ex) {
			return null;
		}
	}

	static boolean isNeeded() {
		return IS_VIRTUAL != null;
	}

	private DerivedPool ofThisThread() {
		return (IS_VIRTUAL != null
				&& Boolean.TRUE.equals(ReflectionUtils.invokeMethod(IS_VIRTUAL, Thread.currentThread()))) ? this.virtual
						: this.platform;
	}

	@Override
	public <T> T serve(Supplier<T> request) {
		return ofThisThread().serve(request);
	}

	@Override
	public Connection getConnection() throws SQLException {
		DerivedPool own = ofThisThread();
		try {
			return own.getConnection();
		}
		catch (SQLException ex) {
			// The cause is a failed login, as on a database that is at its limit
			DerivedPool other = own.equals(this.platform) ? this.virtual : this.platform;
			if (ex.getCause() instanceof SQLException && other.hasIdleConnection()) {
				return other.getConnection();
			}
			throw ex;
		}
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		return ofThisThread().getConnection(username, password);
	}

	@Override
	public boolean isStopped() {
		return this.platform.isStopped();
	}

	@Override
	public void close() {
		this.platform.close();
		this.virtual.close();
	}

}
