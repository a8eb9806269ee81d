package org.lockspring.jdbc.internal.lock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.StoredLock;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.RowBlockedException;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.internal.KeyWindows;
import org.lockspring.sql.internal.RowFilter;

import org.springframework.dao.QueryTimeoutException;

/** Finds the held locks in {@code lock_entry}, among millions of released ones. */
public record HeldEntries(LockTable table) {

	public static final String FAILURE = "The lock holders cannot be read";

	// Unlike a parameter, a literal time tells the planner how few rows match
	private static final RowFilter HELD = new RowFilter("lock_entry", List.of("name"), "expires_at > {start}");

	/** A dialect that has replaced {@code NOW} may still lack a query for it. */
	private static final String CLOCK = "SELECT {now} FROM lock_entry WHERE name >= :first AND name < :end "
			+ "ORDER BY name {limit}";

	private static final String FIND = "SELECT name, owner, token, expires_at - {now} FROM lock_entry "
			+ "WHERE %s AND expires_at > {now} ORDER BY name {limit}";

	private static final String FIND_ALL = FIND.formatted("name >= :first AND name < :end AND " + HELD.condition());

	private static final String FIND_BETWEEN = FIND.formatted("name >= :first AND name <= :last");

	public @Nullable StoredLock find(String name) {
		return between(name, name, 1).stream().map(HeldEntries::stored).findFirst().orElse(null);
	}

	public List<StoredLock> findAll(String prefix, int limit) {
		Map<String, Object> range = SqlKey.range(prefix);
		range.put("rows", 1);
		List<SqlRow> clock = read(CLOCK, range);
		if (clock.isEmpty()) {
			return List.of();
		}
		range.put("rows", Math.max(1, limit));
		range.put("start", clock.get(0).number(0));
		return this.table.call(FAILURE, (session) -> scan(session, range))
			.orElseGet(() -> walk(new KeyWindows(HELD, prefix, range, this::read), limit))
			.stream()
			.limit(limit)
			.map(HeldEntries::stored)
			.toList();
	}

	/** One scan is many times faster than windows, but may exceed the timeout. */
	private static Optional<List<SqlRow>> scan(JdbcSession session, Map<String, ?> range) {
		try {
			return Optional.of(session.query(FIND_ALL, range));
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			return Optional.empty();
		}
	}

	private List<SqlRow> walk(KeyWindows windows, int limit) {
		List<SqlRow> held = new ArrayList<>();
		while (windows.hasNext() && held.size() < limit) {
			List<RowFilter.RowKey> found = windows.next();
			if (!found.isEmpty()) {
				held.addAll(between(found.get(0).name(), found.get(found.size() - 1).name(), limit));
			}
		}
		return held;
	}

	private List<SqlRow> between(String first, String last, int limit) {
		return read(FIND_BETWEEN, Map.of("first", new SqlKey(first), "last", new SqlKey(last), "rows", limit));
	}

	private List<SqlRow> read(String sql, Map<String, ?> parameters) {
		return this.table.call(FAILURE, (session) -> session.query(sql, parameters));
	}

	private static StoredLock stored(SqlRow row) {
		return new StoredLock(row.text(0), row.text(1), row.number(2), Duration.ofNanos(row.number(3) * 1000));
	}

}
