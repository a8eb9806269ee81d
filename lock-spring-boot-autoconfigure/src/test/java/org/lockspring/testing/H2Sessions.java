package org.lockspring.testing;

import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.JdbcTemplate;

/** Reads H2's list of sessions, which fails if a transaction ends at that moment. */
public final class H2Sessions {

	private H2Sessions() {
	}

	public static boolean anyWaits(JdbcTemplate database) {
		return any(database, "BLOCKER_ID IS NOT NULL");
	}

	public static boolean anyHasWritten(JdbcTemplate database) {
		return any(database, "CONTAINS_UNCOMMITTED");
	}

	private static boolean any(JdbcTemplate database, String condition) {
		for (int attempt = 1;; attempt++) {
			try {
				return !database.queryForList("SELECT 1 FROM INFORMATION_SCHEMA.SESSIONS WHERE " + condition).isEmpty();
			}
			catch (UncategorizedSQLException ex) {
				if (attempt == 10 || !ex.contains(NullPointerException.class)) {
					throw ex;
				}
			}
		}
	}

}
