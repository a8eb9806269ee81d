package org.lockspring.jdbc.internal;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;

import org.springframework.jdbc.core.PreparedStatementCallback;
import org.springframework.util.ClassUtils;

/**
 * HikariCP 5, as in Spring Boot 3.4, closes a connection whose statement times out. A
 * busy row would then end the caller's transaction, so that pool does not get to see the
 * timeouts of our statements.
 */
final class EvictingPool {

	/** HikariCP 6 has added this class. */
	private static final boolean POSSIBLE = !ClassUtils.isPresent("com.zaxxer.hikari.util.Credentials",
			EvictingPool.class.getClassLoader());

	private EvictingPool() {
	}

	static <T> T execute(PreparedStatement statement, PreparedStatementCallback<T> callback) throws SQLException {
		Statement pooled = POSSIBLE ? FencedStatement.targetOf(statement) : null;
		if (pooled == null || !pooled.getClass().getName().startsWith("com.zaxxer.hikari.")) {
			FencedStatement.exempt(statement);
			return Objects.requireNonNull(callback.doInPreparedStatement(statement));
		}
		try {
			return Objects.requireNonNull(callback.doInPreparedStatement(pooled.unwrap(PreparedStatement.class)));
		}
		catch (SQLException ex) {
			try {
				FencedStatement.failed(statement);
				// Sends nothing, but shows the pool a broken connection
				pooled.getConnection().createStatement().close();
			}
			catch (SQLException broken) {
				ex.addSuppressed(broken);
			}
			throw ex;
		}
	}

}
