package org.lockspring.jdbc.internal;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.PreparedStatementCallback;

/**
 * Tells the library's statements from the application's, whatever the tables are called.
 */
final class OwnStatements {

	private static final ThreadLocal<@Nullable Boolean> executing = new ThreadLocal<>();

	private OwnStatements() {
	}

	static <T> T execute(PreparedStatement statement, PreparedStatementCallback<T> callback) throws SQLException {
		executing.set(true);
		try {
			return Objects.requireNonNull(callback.doInPreparedStatement(statement));
		}
		finally {
			executing.remove();
		}
	}

	static boolean isExecuting() {
		return executing.get() != null;
	}

}
