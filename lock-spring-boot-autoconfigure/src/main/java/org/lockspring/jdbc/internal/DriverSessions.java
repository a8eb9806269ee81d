package org.lockspring.jdbc.internal;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads what a driver for MySQL or MariaDB knows of its session, without a request. */
public final class DriverSessions {

	public static final long UNKNOWN = 0;

	private static final String MYSQL = "com.mysql.cj.MysqlConnection";

	private static final String MARIADB = "org.mariadb.jdbc.Connection";

	/**
	 * The public types of the optional drivers, and the methods that this class calls.
	 */
	public static final Map<String, List<String>> DRIVERS = Map.of(MYSQL, List.of("getId", "getUser", "getProperties"),
			MARIADB, List.of("getThreadId"));

	private static final List<Method> IDS = Stream.concat(find(MYSQL, "getId"), find(MARIADB, "getThreadId")).toList();

	private static final List<Method> USERS = find(MYSQL, "getUser").toList();

	private static final List<Method> PROPERTIES = find(MYSQL, "getProperties").toList();

	private DriverSessions() {
	}

	private static Stream<Method> find(String driver, String getter) {
		ClassLoader loader = DriverSessions.class.getClassLoader();
		return Stream.ofNullable(ClassUtils.isPresent(driver, loader)
				? ClassUtils.getMethodIfAvailable(ClassUtils.resolveClassName(driver, loader), getter) : null);
	}

	/** Return the id, which may be a proxy's own, or {@link #UNKNOWN}. */
	public static long id(Connection connection) throws SQLException {
		return (call(IDS, connection) instanceof Number id) ? id.longValue() : UNKNOWN;
	}

	/** Return the name of the user, or an empty string unless the driver is MySQL's. */
	public static String user(Connection connection) throws SQLException {
		return Objects.toString(call(USERS, connection), "");
	}

	/**
	 * Return a setting, or an empty string unless it is set, and the driver is MySQL's.
	 */
	static String property(Connection connection, String name) throws SQLException {
		return (call(PROPERTIES, connection) instanceof Properties all) ? all.getProperty(name, "") : "";
	}

	private static @Nullable Object call(List<Method> getters, Connection connection) throws SQLException {
		for (Method getter : getters) {
			Class<?> driver = getter.getDeclaringClass();
			if (connection.isWrapperFor(driver)) {
				return ReflectionUtils.invokeMethod(getter, ConnectionWrapper.beneath(connection).unwrap(driver));
			}
		}
		return null;
	}

}
