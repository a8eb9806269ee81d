package org.lockspring.sql.internal;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.sql.SqlKey;

/**
 * Lets only one process clean a large namespace in each hour. That process inserts a row
 * that is named after the hour. The row sorts before the locks, so only the next pass
 * deletes it. This merely saves work: concurrent passes do no harm. So the JVM's clock
 * suffices, and a dialect needs no query for the database's.
 */
final class CleanupTurn {

	private static final Log logger = LogFactory.getLog(CleanupTurn.class);

	/** Every process can afford to read fewer rows than this. */
	private static final int LARGE = 10_000;

	private final RowFilter rows;

	private final String insert;

	private final String namespace;

	/** The last row that the latest pass of this process has tried to insert. */
	private String own = "";

	CleanupTurn(RowFilter rows, String insert, String namespace) {
		this.rows = rows;
		this.insert = insert;
		this.namespace = namespace;
	}

	/** Return whether no other process has the current turn. */
	boolean begin(CleanupTarget target) {
		if (this.insert.isEmpty()) {
			return true;
		}
		boolean again = current().equals(this.own);
		this.own = "";
		return again || target.session()
			.query("SELECT 1 FROM %s WHERE %s = :name".formatted(this.rows.table(), this.rows.name()),
					Map.of("name", new SqlKey(current())))
			.isEmpty();
	}

	/**
	 * Take the current turn, also if the pass has lasted into another hour.
	 * @param remaining how many rows the pass has left in place so far
	 */
	void keep(CleanupTarget target, long remaining) {
		if (this.insert.isEmpty() || remaining < LARGE || current().equals(this.own)) {
			return;
		}
		this.own = current();
		Map<String, Object> values = new HashMap<>(target.parameters());
		values.put("name", new SqlKey(this.own));
		try {
			target.session().update("INSERT INTO " + this.rows.table() + " " + this.insert, values);
		}
		catch (RuntimeException ex) {
			logger.debug("Another process may be deleting the same old rows", ex);
		}
	}

	private String current() {
		return this.namespace + "#cleanup-" + TimeUnit.MILLISECONDS.toHours(System.currentTimeMillis());
	}

}
