package org.lockspring.internal.base.failure;

import org.jspecify.annotations.Nullable;

/** The errors by which JDBC and R2DBC drivers report the end of a session. */
public final class ConnectionErrors {

	/** MariaDB's drivers have reconnected. */
	private static final String RECONNECTED = "25S03";

	private ConnectionErrors() {
	}

	/** Return whether the server may have lost the session, and its transaction. */
	public static boolean includes(@Nullable String sqlState) {
		return sqlState != null && (sqlState.startsWith("08") || sqlState.equals(RECONNECTED));
	}

}
