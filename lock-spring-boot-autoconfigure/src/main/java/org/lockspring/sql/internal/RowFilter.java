package org.lockspring.sql.internal;

import java.util.List;

/**
 * Some rows of a table, which no index finds.
 *
 * @param table the default name of the table
 * @param key the one or two columns of its primary key, the name first
 * @param condition what the rows fulfill
 */
public record RowFilter(String table, List<String> key, String condition) {

	/** The old rows of {@code lock_fence}. The parameter is {@code seconds}. */
	public static final RowFilter OLD_CLAIMS = new RowFilter("lock_fence", List.of("resource"),
			"updated_at < {time_ago}");

	String name() {
		return this.key.get(0);
	}

	String lastColumn() {
		return this.key.get(this.key.size() - 1);
	}

	/** The primary key of a row. If it has one column, both values are the same. */
	public record RowKey(String name, String last) {

	}

}
