package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * Recognizes Pgpool-II, which can mistake a terminated connection for the shutdown of the
 * primary, and then detaches that server.
 */
public final class Pgpool {

	/** The public interface of the optional driver that can choose the protocol. */
	public static final String STATEMENT = "org.postgresql.core.BaseStatement";

	public static final String EXECUTE = "executeWithFlags";

	/** The driver's {@code QueryExecutor.QUERY_EXECUTE_AS_SIMPLE}. */
	private static final int SIMPLE_PROTOCOL = 1024;

	private static final String VERSION = "SHOW pool_version";

	private static final String UNKNOWN_SETTING = "42704";

	private static final @Nullable Class<?> DRIVER = ClassUtils.isPresent(STATEMENT, Pgpool.class.getClassLoader())
			? ClassUtils.resolveClassName(STATEMENT, Pgpool.class.getClassLoader()) : null;

	private Pgpool() {
	}

	/** Without Pgpool, the server logs an error. An open transaction can continue. */
	static boolean serves(Connection connection) throws SQLException {
		Savepoint before = connection.getAutoCommit() ? null : connection.setSavepoint();
		try (Statement statement = connection.createStatement()) {
			askForVersion(statement);
			return true;
		}
		catch (SQLException ex) {
			if (UNKNOWN_SETTING.equals(ex.getSQLState())) {
				return false;
			}
			throw ex;
		}
		finally {
			if (before != null) {
				connection.rollback(before);
				connection.releaseSavepoint(before);
			}
		}
	}

	/** In the driver's usual protocol, Pgpool would pass the command to the server. */
	private static void askForVersion(Statement statement) throws SQLException {
		if (DRIVER == null || !statement.isWrapperFor(DRIVER)) {
			statement.execute(VERSION);
			return;
		}
		try {
			DRIVER.getMethod(EXECUTE, String.class, int.class)
				.invoke(statement.unwrap(DRIVER), VERSION, SIMPLE_PROTOCOL);
		}
		catch (ReflectiveOperationException ex) {
			throw (ex.getCause() instanceof SQLException error) ? error
					: new SQLException("The driver cannot ask whether Pgpool is in use", ex);
		}
	}

}
