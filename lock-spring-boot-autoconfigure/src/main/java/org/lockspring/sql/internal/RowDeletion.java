package org.lockspring.sql.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.internal.RowFilter.RowKey;

/**
 * Deletes the rows that one pass finds, if they are still old. No statement waits for a
 * row while it has locked another, and no lock outlasts its statement, because this
 * process may freeze.
 */
final class RowDeletion {

	private static final Log logger = LogFactory.getLog(RowDeletion.class);

	private static final int BATCH = 100;

	private final RowFilter old;

	private final CleanupTarget target;

	private final Map<String, Object> values;

	private final List<RowKey> pending = new ArrayList<>();

	private boolean batches;

	private boolean deleted;

	private @Nullable RuntimeException blocked;

	RowDeletion(RowFilter old, CleanupTarget target) {
		this.old = old;
		this.target = target;
		this.values = new HashMap<>(target.parameters());
		this.values.put("rows", BATCH);
		this.batches = !target.batch().isEmpty();
	}

	void add(RowKey key) {
		this.pending.add(key);
		if (this.pending.size() == BATCH) {
			flush();
		}
	}

	/** Delete the remaining rows, and fail if the pass was blocked and deleted none. */
	void finish() {
		flush();
		if (this.blocked != null && !this.deleted) {
			throw this.blocked;
		}
	}

	private void flush() {
		if (this.old.table().equals(RowFilter.OLD_CLAIMS.table())) {
			List<RowKey> inner = existing(this.pending.stream().map(RowDeletion::inner).toList());
			delete(inner);
			// Without its lock's row, nobody would find a newer one again
			List<RowKey> newer = existing(inner);
			this.pending.removeIf((key) -> newer.contains(inner(key)));
		}
		delete(this.pending);
		this.pending.clear();
	}

	private static RowKey inner(RowKey key) {
		String name = InnerCommits.of(key.name());
		return new RowKey(name, name);
	}

	private List<RowKey> existing(List<RowKey> keys) {
		return keys.isEmpty() ? keys
				: this.target.session()
					.query("SELECT resource FROM lock_fence WHERE resource IN " + bind(keys), this.values)
					.stream()
					.map((row) -> new RowKey(row.text(0), row.text(0)))
					.toList();
	}

	private void delete(List<RowKey> keys) {
		if (this.batches && !keys.isEmpty()) {
			try {
				update(this.target.batch()
					.replace("{table}", this.old.table())
					.replace("{key}", String.join(", ", this.old.key()))
					.replace("{keys}", bind(keys))
					.replace("{old}", this.old.condition()));
				return;
			}
			catch (RuntimeException ex) {
				// A proxy, a filter or an old server may refuse the statement
				logger.debug("Old rows cannot be deleted in batches", ex);
				this.batches = false;
			}
		}
		for (RowKey key : keys) {
			bind(key, 0);
			update("DELETE FROM %s WHERE %s = :name0%s AND %s".formatted(this.old.table(), this.old.name(),
					(this.old.key().size() > 1) ? " AND " + this.old.lastColumn() + " = :last0" : "",
					this.old.condition()));
		}
	}

	/** Repeats keys in a short batch, because each text of a statement is cached. */
	private String bind(List<RowKey> keys) {
		StringJoiner list = new StringJoiner(", ", "(", ")");
		for (int i = 0; i < BATCH; i++) {
			bind(keys.get(i % keys.size()), i);
			list.add((this.old.key().size() > 1) ? "(:name" + i + ", :last" + i + ")" : ":name" + i);
		}
		return list.toString();
	}

	private void bind(RowKey key, int index) {
		this.values.put("name" + index, new SqlKey(key.name()));
		this.values.put("last" + index, key.last());
	}

	private void update(String sql) {
		try {
			this.deleted |= this.target.session().update(sql, this.values) > 0;
		}
		catch (RuntimeException ex) {
			if (!this.target.blocked().test(ex)) {
				throw ex;
			}
			this.blocked = ex;
		}
	}

}
