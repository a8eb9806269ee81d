package org.lockspring.jdbc.internal.lock;

import org.lockspring.jdbc.internal.AutoCommitDataSource;

/**
 * A way to the table {@code lock_entry}.
 *
 * @param qualifier a quoted schema and a period; empty for the schema of the connection
 */
record EntryPath(AutoCommitDataSource database, String qualifier) {

	/** Name the schema in a statement, which leaves no setting on a pooled connection. */
	String qualify(String sql) {
		return this.qualifier.isEmpty() ? sql : sql.replace("lock_entry", this.qualifier + "lock_entry");
	}

}
