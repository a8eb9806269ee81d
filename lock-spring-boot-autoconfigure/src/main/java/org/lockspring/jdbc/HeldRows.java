package org.lockspring.jdbc;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

import javax.sql.DataSource;

import org.lockspring.LockLostException;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The rows that a transaction has locked and must still have when it commits. It keeps
 * them longer than the critical section, so the next one in the same transaction finds
 * them here.
 */
final class HeldRows implements TransactionSynchronization {

	private final LockRows rows;

	private final DataSource dataSource;

	private final Map<Object, Map<String, Long>> savepoints = new HashMap<>();

	private Map<String, Long> tokens = new HashMap<>();

	private HeldRows(LockRows rows, DataSource dataSource) {
		this.dataSource = dataSource;
		this.rows = rows;
	}

	/** Return those of the current transaction. */
	static HeldRows of(LockRows rows, DataSource dataSource) {
		for (TransactionSynchronization present : TransactionSynchronizationManager.getSynchronizations()) {
			if (present instanceof HeldRows held && held.rows.equals(rows)) {
				return held;
			}
		}
		HeldRows created = new HeldRows(rows, dataSource);
		TransactionSynchronizationManager.registerSynchronization(created);
		return created;
	}

	/** Lock a row, unless this transaction still has it. */
	long lock(String name, Duration wait, boolean hasRead) {
		Long held = this.tokens.get(name);
		if (held != null && this.rows.isLocked(name, held)) {
			return held;
		}
		long token = this.rows.lock(name, wait, hasRead);
		if (this.rows.canLoseLocks()) {
			// If the first lock was lost, so was what was written under it
			this.tokens.putIfAbsent(name, token);
		}
		else {
			this.tokens.put(name, token);
		}
		return token;
	}

	@Override
	public void savepoint(Object savepoint) {
		this.savepoints.put(savepoint, new HashMap<>(this.tokens));
	}

	/** Forget the locks that are newer than the savepoint: the rollback ends them. */
	@Override
	public void savepointRollback(Object savepoint) {
		this.tokens = new HashMap<>(this.savepoints.getOrDefault(savepoint, Map.of()));
	}

	@Override
	public void beforeCommit(boolean readOnly) {
		try {
			requireLocks();
		}
		catch (DataAccessException ex) {
			// JPA calls this even if it will roll back, when PostgreSQL may refuse
			// queries
			if (!(TransactionSynchronizationManager.getResource(this.dataSource) instanceof ConnectionHolder holder
					&& holder.isRollbackOnly())) {
				throw ex;
			}
		}
	}

	private void requireLocks() {
		this.tokens.forEach((name, token) -> {
			if (!this.rows.isLocked(name, token)) {
				throw new LockLostException(
						("Lock '%s' was lost before the transaction committed, and it is rolled back: "
								+ "the database had already rolled back its first part, probably because of a "
								+ "deadlock. Do not catch the exceptions of deadlocks inside of a transaction")
							.formatted(name));
			}
		});
	}

}
