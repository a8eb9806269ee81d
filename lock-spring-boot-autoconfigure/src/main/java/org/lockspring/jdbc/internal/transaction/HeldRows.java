package org.lockspring.jdbc.internal.transaction;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLostException;
import org.lockspring.jdbc.internal.ConnectionHistory.Mark;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.transaction.internal.OwnCallback;

import org.springframework.dao.DataAccessException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The rows that a transaction has locked and must still have when it commits. It keeps
 * them longer than the critical section, so the next one in the same transaction finds
 * them here.
 */
final class HeldRows implements OwnCallback {

	private final LockRows rows;

	private final DataSource dataSource;

	private final Map<String, Held> tokens = new HashMap<>();

	/** The changes of the tokens, oldest first. */
	private final Deque<Change> changes = new ArrayDeque<>();

	/** The number of changes before each savepoint. */
	private final Map<Object, Integer> savepoints = new HashMap<>();

	/** The connection holder of the transaction that has last asked for the rows. */
	private @Nullable Object holder;

	private HeldRows(LockRows rows, DataSource dataSource) {
		this.dataSource = dataSource;
		this.rows = rows;
	}

	/** Return those of the current transaction. */
	static HeldRows of(LockRows rows, DataSource dataSource) {
		Object holder = TransactionSynchronizationManager.getResource(dataSource);
		// A callback may begin another transaction before these rows are unbound
		if (TransactionSynchronizationManager.getResource(rows) instanceof HeldRows bound
				&& Objects.equals(bound.holder, holder)) {
			return bound;
		}
		HeldRows found = search(rows, dataSource);
		found.holder = holder;
		found.unbind();
		TransactionSynchronizationManager.bindResource(rows, found);
		return found;
	}

	/** Spring copies and sorts all synchronizations, so the result is worth binding. */
	private static HeldRows search(LockRows rows, DataSource dataSource) {
		for (TransactionSynchronization present : TransactionSynchronizationManager.getSynchronizations()) {
			if (present instanceof HeldRows held && held.rows.equals(rows)) {
				return held;
			}
		}
		HeldRows created = new HeldRows(rows, dataSource);
		TransactionSynchronizationManager.registerSynchronization(created);
		return created;
	}

	/** Return the token of a row, if this transaction still has its lock. */
	@Nullable Long find(String name) {
		Held held = this.tokens.get(name);
		// No mark replaces this query: a section must not start on a dead connection
		return (held != null && this.rows.isLocked(name, held.token())) ? held.token() : null;
	}

	/** Note the token that the transaction has just written. */
	void add(String name, long token) {
		Held held = this.tokens.get(name);
		// If the first lock was lost, so was what was written under it
		if (held == null || !this.rows.canLoseLocks()) {
			this.tokens.put(name, new Held(token, OpenTransaction.mark(this.dataSource)));
			this.changes.addLast(new Change(name, held));
		}
	}

	@Override
	public void savepoint(Object savepoint) {
		this.savepoints.put(savepoint, this.changes.size());
	}

	/** Forget the locks that are newer than the savepoint: the rollback ends them. */
	@Override
	public void savepointRollback(Object savepoint) {
		int older = this.savepoints.getOrDefault(savepoint, 0);
		while (this.changes.size() > older) {
			Change undone = this.changes.removeLast();
			this.tokens.compute(undone.name(), (name, token) -> undone.before());
		}
	}

	@Override
	public void suspend() {
		unbind();
	}

	@Override
	public void afterCompletion(int status) {
		unbind();
	}

	private void unbind() {
		TransactionSynchronizationManager.unbindResourceIfPossible(this.rows);
	}

	@Override
	public void beforeCommit(boolean readOnly) {
		try {
			requireLocks();
		}
		catch (DataAccessException ex) {
			// JPA calls this even if it will roll back, when PostgreSQL may refuse
			// queries
			if (!OpenTransaction.isRollbackOnly(this.dataSource)) {
				throw ex;
			}
		}
	}

	private void requireLocks() {
		this.tokens.forEach((name, held) -> {
			if (!held.isUndisturbed() && !this.rows.isLocked(name, held.token())) {
				throw new LockLostException(
						("Lock '%s' was lost before the transaction committed, and it is rolled back: the database had "
								+ "already rolled back its first part, probably because of a deadlock. Do not "
								+ "catch deadlock exceptions inside a transaction")
							.formatted(name));
			}
		});
	}

	/** A token, and the point in the connection's history at which it was written. */
	private record Held(long token, @Nullable Mark mark) {

		boolean isUndisturbed() {
			return this.mark != null && this.mark.isUndisturbed();
		}

	}

	private record Change(String name, @Nullable Held before) {
	}

}
