package org.lockspring.sql;

import java.util.List;
import java.util.Map;

import org.lockspring.internal.base.cleanup.CleanupTarget;
import org.lockspring.internal.base.cleanup.RowFilter;
import org.lockspring.internal.base.cleanup.TableCleanup;

/**
 * Deletes the old rows of one table. Applications that share a table have different
 * retentions, so a process cleans only the namespaces that it has used itself. The
 * library no longer needs this class, and neither do applications.
 *
 * @since 0.1.0
 */
public final class OldRows {

	private final TableCleanup cleanup;

	/**
	 * Create an instance.
	 * @param table the default name of the table
	 * @param key the columns of the primary key, the name first
	 * @param old the condition for a row to be deleted
	 */
	public OldRows(String table, List<String> key, String old) {
		this(new RowFilter(table, key, old));
	}

	private OldRows(RowFilter old) {
		this.cleanup = new TableCleanup(old, "", LockTables.DEFAULT);
	}

	/**
	 * Return an instance for {@code lock_fence}, whose parameter is {@code seconds}.
	 * @return a new instance
	 */
	public static OldRows ofFence() {
		return new OldRows(RowFilter.OLD_CLAIMS);
	}

	/**
	 * Note that this process uses a row.
	 * @param name the value of its first key column
	 */
	public void use(String name) {
		this.cleanup.use(name);
	}

	/**
	 * Delete the old rows, each in a statement of its own that locks no other row.
	 * @param session a session in auto-commit mode
	 * @param parameters those of the condition
	 */
	public void delete(SqlSession session, Map<String, ?> parameters) {
		this.cleanup.delete(new CleanupTarget(session, "", (ex) -> false, parameters));
	}

}
