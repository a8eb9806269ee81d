package org.lockspring.sql;

import java.util.List;
import java.util.Map;

/**
 * Runs statements on one connection, and blocks until they end. Their syntax is that of
 * {@link SqlText}. Applications call this interface in a dialect, and do not implement
 * it.
 *
 * @since 0.1.0
 */
public interface SqlSession {

	/**
	 * Run a statement.
	 * @param sql the statement
	 * @param parameters its parameters and numbers; may contain others
	 * @return the rows; empty if the statement has no result
	 */
	List<SqlRow> query(String sql, Map<String, ?> parameters);

	/**
	 * Run a statement without parameters.
	 * @param sql the statement
	 * @return the rows; empty if the statement has no result
	 */
	default List<SqlRow> query(String sql) {
		return query(sql, Map.of());
	}

	/**
	 * Run a statement that changes rows.
	 * @param sql the statement
	 * @param parameters its parameters and numbers; may contain others
	 * @return the number of rows
	 */
	int update(String sql, Map<String, ?> parameters);

}
