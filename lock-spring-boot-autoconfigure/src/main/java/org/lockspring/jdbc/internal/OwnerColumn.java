package org.lockspring.jdbc.internal;

import java.sql.ResultSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.lockspring.fencing.internal.StoredOwner;

/**
 * The column {@code owner} of one table, which has 64 or 255 characters, depending on the
 * release that created it. The width is read before the first write: a failed write would
 * abort a PostgreSQL transaction, and MySQL may truncate the value silently.
 */
public final class OwnerColumn {

	private final String query;

	/**
	 * The widths by JDBC URL, because a routing data source has several databases. They
	 * are never read again, so that a lease keeps its owner while the column is widened.
	 */
	private final Map<String, Integer> widths = new ConcurrentHashMap<>();

	public OwnerColumn(String table) {
		// Reads no row, so that MySQL does not take the transaction's snapshot yet
		this.query = "SELECT owner FROM " + table + " WHERE 1 = 0";
	}

	/** Return an owner as the database behind a session can store it. */
	public String fit(JdbcSession session, String owner) {
		return StoredOwner.fit(owner, width(session));
	}

	public int width(JdbcSession session) {
		String url = session.url();
		Integer known = this.widths.get(url);
		if (known != null) {
			return known;
		}
		// Not in computeIfAbsent, where callers would wait for each other without a
		// timeout
		int width = session.execute(this.query, Map.of(), (statement) -> {
			try (ResultSet result = statement.executeQuery()) {
				return result.getMetaData().getPrecision(1);
			}
		});
		// Some drivers report no width for a column without a limit
		return this.widths.computeIfAbsent(url, (key) -> (width > 0) ? width : Integer.MAX_VALUE);
	}

}
