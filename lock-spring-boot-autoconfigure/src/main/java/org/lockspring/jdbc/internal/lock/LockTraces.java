package org.lockspring.jdbc.internal.lock;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

import javax.sql.DataSource;

import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.Routing;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.internal.TableLookup;

import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The rows that released locks have left in a database. They show which backend an
 * application has used. A table that does not exist has no traces, and causes no error in
 * the database.
 *
 * @since 0.1.0
 */
public final class LockTraces {

	/** A sample, because the table may have millions of rows. */
	private static final int FENCE_ROWS = 100;

	private final JdbcSession session;

	private LockTraces(JdbcSession session) {
		this.session = session;
	}

	/**
	 * Read traces on a connection of their own, outside of any transaction.
	 * @param <T> the type of the finding
	 * @param dataSource the database
	 * @param tables the names of the tables, and the dialects
	 * @param timeout how long one statement may take
	 * @param question reads the traces, once there is a connection
	 * @return its result; empty if the database depends on a tenant that the calling
	 * thread does not have, or if its only connection belongs to the application
	 * @throws RuntimeException if the database does not respond or has no dialect
	 */
	public static <T> Optional<T> read(DataSource dataSource, LockTables tables, Duration timeout,
			Function<LockTraces, Optional<T>> question) {
		if (!Routing.hasRoute(dataSource) || Routing.innermost(dataSource) instanceof SingleConnectionDataSource) {
			return Optional.empty();
		}
		return new AutoCommitDataSource(dataSource, timeout, tables)
			.call((session) -> question.apply(new LockTraces(session)));
	}

	/**
	 * Return whether {@code lock_entry} has rows of held or released locks.
	 * @param prefix what the full names of the locks begin with
	 * @return whether it has one
	 */
	public boolean hasEntries(String prefix) {
		return !first(1, "lock_entry", "name", "name", "", prefix).isEmpty();
	}

	/**
	 * Return where the tokens in {@code lock_fence} come from. Those from memory are left
	 * out, because tests have issued them.
	 * @param prefix what the full names of the locks begin with
	 * @return the origins in the first 100 rows, usually the names of backends
	 */
	public Set<String> tokenOrigins(String prefix) {
		return first(FENCE_ROWS, "lock_fence", "resource", "namespace", " AND namespace <> 'memory'", prefix).stream()
			.map((row) -> row.text(0))
			.collect(Collectors.toSet());
	}

	private List<SqlRow> first(int rows, String table, String key, String column, String condition, String prefix) {
		String name = this.session.database().tables().rename(table);
		if (!this.session.withConnection((connection) -> TableLookup.exists(connection, name))) {
			return List.of();
		}
		Map<String, Object> range = SqlKey.range(prefix);
		range.put("rows", rows);
		return this.session.query("SELECT %s FROM %s WHERE %3$s >= :first AND %3$s < :end%4$s ORDER BY %3$s {limit}"
			.formatted(column, table, key, condition), range);
	}

}
