package org.lockspring.internal.base.jdbc;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads the id that MySQL or MariaDB gave a connection, without a request. */
public final class DriverSessions {

	public static final long UNKNOWN = 0;

	/** The public types of the optional drivers, and their methods. */
	public static final Map<String, String> DRIVERS = Map.of("com.mysql.cj.MysqlConnection", "getId",
			"org.mariadb.jdbc.Connection", "getThreadId");

	private static final List<Method> GETTERS = DRIVERS.entrySet()
		.stream()
		.filter((driver) -> ClassUtils.isPresent(driver.getKey(), DriverSessions.class.getClassLoader()))
		.map((driver) -> ClassUtils.getMethodIfAvailable(
				ClassUtils.resolveClassName(driver.getKey(), DriverSessions.class.getClassLoader()), driver.getValue()))
		.filter(Objects::nonNull)
		.toList();

	private DriverSessions() {
	}

	/** Return the id, which may be a proxy's own, or {@link #UNKNOWN}. */
	public static long id(Connection connection) throws SQLException {
		for (Method getter : GETTERS) {
			Class<?> driver = getter.getDeclaringClass();
			if (connection.isWrapperFor(driver)
					&& ReflectionUtils.invokeMethod(getter, connection.unwrap(driver)) instanceof Number id) {
				return id.longValue();
			}
		}
		return UNKNOWN;
	}

}
