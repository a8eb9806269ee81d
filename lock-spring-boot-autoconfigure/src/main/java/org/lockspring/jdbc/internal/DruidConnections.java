package org.lockspring.jdbc.internal;

import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

import org.springframework.core.NativeDetector;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.util.ReflectionUtils;

/**
 * Opens connections as a Druid pool does, with its credentials, filters and initial
 * statements, but outside that pool. A copy of the pool would initialize the filters
 * again, and decrypt the password twice.
 */
public final class DruidConnections extends AbstractDataSource {

	/** The pool, and the subclasses of its starters. */
	private static final Pattern TYPES = Pattern.compile("com[.]alibaba[.]druid[.].*[.]DruidDataSource(Wrapper)?");

	private final DataSource pool;

	public DruidConnections(DataSource pool) {
		this.pool = pool;
	}

	/**
	 * Return whether this is Druid without foreign filters, which could choose a tenant.
	 */
	public static boolean isPlainPool(DataSource dataSource) {
		return TYPES.matcher(dataSource.getClass().getName()).matches() && !NativeDetector.inNativeImage()
				&& call(dataSource, "getFilterClassNames") instanceof List<?> filters
				&& filters.stream().allMatch((name) -> String.valueOf(name).startsWith("com.alibaba.druid."));
	}

	public String url() {
		return String.valueOf(call(this.pool, "getUrl"));
	}

	@Override
	public Connection getConnection() throws SQLException {
		try {
			call(this.pool, "init");
			Object opened = Objects.requireNonNull(call(this.pool, "createPhysicalConnection"));
			return (Connection) Objects.requireNonNull(call(opened, "getPhysicalConnection"));
		}
		catch (UndeclaredThrowableException ex) {
			throw (ex.getCause() instanceof SQLException cause) ? cause : new SQLException(ex);
		}
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		throw new SQLFeatureNotSupportedException("The connections of the locks use the credentials of the Druid "
				+ "pool. Call getConnection() without arguments");
	}

	/** HikariCP sets its own, but Druid's timeouts apply. */
	@Override
	public void setLoginTimeout(int timeout) {
	}

	private static @Nullable Object call(Object target, String method) {
		return ReflectionUtils
			.invokeMethod(Objects.requireNonNull(ReflectionUtils.findMethod(target.getClass(), method)), target);
	}

}
