package org.lockspring.sql;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.lockspring.fencing.InnerCommits;

/**
 * Deletes the old rows of one table. Applications that share a table have different
 * retentions, so a process cleans only the namespaces that it has used itself. Public for
 * the packages {@code jdbc} and {@code r2dbc}; applications do not need it.
 *
 * @since 0.1.0
 */
public final class OldRows {

	private static final int BATCH = 1000;

	/** Senders choose their names, so there could be any number. */
	private static final int MAX_NAMESPACES = 1000;

	/** These rows have no namespace, and are deleted with the row of their lock. */
	private static final String INNER = namespace(InnerCommits.of(""));

	private final String table;

	private final List<String> key;

	private final String old;

	private final Set<String> namespaces = ConcurrentHashMap.newKeySet();

	/**
	 * Create an instance.
	 * @param table the default name of the table
	 * @param key the columns of the primary key, the name first
	 * @param old the condition for a row to be deleted
	 */
	public OldRows(String table, List<String> key, String old) {
		this.table = table;
		this.key = key;
		this.old = old;
	}

	/**
	 * Return an instance for {@code lock_fence}, whose parameter is {@code seconds}.
	 * @return a new instance
	 */
	public static OldRows ofFence() {
		return new OldRows("lock_fence", List.of("resource"), "updated_at < {time_ago}");
	}

	private static String namespace(String name) {
		return name.substring(0, name.indexOf(':') + 1);
	}

	/**
	 * Note that this process uses a row.
	 * @param name the value of its first key column
	 */
	public void use(String name) {
		String namespace = namespace(name);
		if (!this.namespaces.contains(namespace) && !namespace.equals(INNER)
				&& this.namespaces.size() < MAX_NAMESPACES) {
			this.namespaces.add(namespace);
		}
	}

	/**
	 * Delete the old rows, each in a statement of its own that locks no other row.
	 * @param session a session in auto-commit mode
	 * @param parameters those of the condition
	 */
	public void delete(SqlSession session, Map<String, ?> parameters) {
		String name = this.key.get(0);
		for (String namespace : this.namespaces) {
			Map<String, Object> values = namespace.isEmpty() ? new HashMap<>(Map.of("pattern", new SqlKey("%:%")))
					: SqlKey.range(namespace);
			values.putAll(parameters);
			values.put("rows", BATCH);
			String own = namespace.isEmpty() ? name + " NOT LIKE :pattern"
					: name + " >= :first AND " + name + " < :end";
			String select = "SELECT %1$s FROM %2$s WHERE %3$s AND %4$s ORDER BY %1$s {limit}"
				.formatted(String.join(", ", this.key), this.table, own, this.old);
			List<SqlRow> found;
			int deleted;
			do {
				found = session.query(select, values);
				deleted = found.stream().mapToInt((row) -> delete(session, row, values)).sum();
			}
			while (found.size() == BATCH && deleted > 0);
		}
	}

	private int delete(SqlSession session, SqlRow row, Map<String, Object> values) {
		String delete = "DELETE FROM %s WHERE %s = :name%s AND %s".formatted(this.table, this.key.get(0),
				(this.key.size() > 1) ? " AND " + this.key.get(1) + " = :second" : "", this.old);
		if (this.table.equals("lock_fence")) {
			SqlKey inner = new SqlKey(InnerCommits.of(row.text(0)));
			values.put("name", inner);
			// Without its lock's row, nobody would find a newer one again
			if (!session.query("{fence_select}", Map.of("resource", inner)).isEmpty()
					&& session.update(delete, values) == 0) {
				return 0;
			}
		}
		values.put("name", new SqlKey(row.text(0)));
		values.put("second", row.text(this.key.size() - 1));
		return session.update(delete, values);
	}

}
