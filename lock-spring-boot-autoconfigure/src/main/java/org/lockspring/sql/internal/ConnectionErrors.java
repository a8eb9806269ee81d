package org.lockspring.sql.internal;

import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/** The errors by which JDBC and R2DBC drivers report that a session is of no use. */
public final class ConnectionErrors {

	/** MariaDB's drivers have reconnected. */
	private static final String RECONNECTED = "25S03";

	/** The standard's SQL state, and the codes of MySQL and MariaDB. */
	private static final Pattern READ_ONLY = Pattern.compile("25006 .*|HY000 (1290|1836)");

	private ConnectionErrors() {
	}

	/** Return whether the server may have lost the session, and its transaction. */
	public static boolean includes(@Nullable String sqlState) {
		return sqlState != null && (sqlState.startsWith("08") || sqlState.equals(RECONNECTED));
	}

	/** Return whether the server accepts no writes, as a former primary. */
	public static boolean isReadOnly(@Nullable String sqlState, int code) {
		return READ_ONLY.matcher(sqlState + " " + code).matches();
	}

}
