package org.lockspring.jdbc.internal.transaction;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.LockFailure;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.RowLock;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.SqlTrait;
import org.lockspring.transaction.internal.TransactionConflictException;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Rows of the table {@code lock_entry} that the current transaction locks. The database
 * keeps a row locked until the transaction ends. Every holder changes the token, so that
 * a transaction with an older snapshot cannot lock the row.
 */
final class LockRows {

	private static final String FIND = "SELECT token FROM lock_entry WHERE name = :name";

	/** No other holder can begin and end in less time. */
	private static final Duration SHORTEST_WAIT = Duration.ofMillis(1);

	private final JdbcSession session;

	private final SqlDialect dialect;

	/** The URLs and names of transactions that were seen to begin without a snapshot. */
	private final Set<List<String>> beginFresh = ConcurrentHashMap.newKeySet();

	/** Create an instance. Connects to the database. */
	LockRows(DataSource dataSource, LockTables tables) {
		this.session = new JdbcSession(dataSource, JdbcSession.database(dataSource, tables));
		this.dialect = this.session.dialect();
	}

	/**
	 * Lock a row, and create it if there is none.
	 * @param wait how long to wait for another transaction that has locked the row
	 * @param joined whether this transaction has done other work
	 * @param busy whether another transaction has probably locked the row
	 * @throws DataAccessException if another transaction has the lock, or if it has
	 * changed the row since this one has read data
	 */
	Locked lock(String name, Duration wait, boolean joined, boolean busy, KnownRows known) {
		this.session.verifyServer();
		// Zero milliseconds would mean no limit to some databases
		Duration limited = wait.isZero() ? wait
				: Duration.ofMillis(Math.max(1, Math.min(wait.toMillis(), this.dialect.longestWait().toMillis())));
		RowLock row = new RowLock(Map.of("name", new SqlKey(name), "millis", limited.toMillis()), limited, joined);
		if (this.dialect.text(SqlText.ROW_LOCK).isEmpty()) {
			return select(name, row, known);
		}
		List<SqlRow> found = (!busy && known.contains(name) && !this.dialect.text(SqlText.ROW_TRY_LOCK).isEmpty())
				? this.session.query("{row_try_lock}", row.parameters()) : List.of();
		if (found.isEmpty()) {
			found = this.dialect.lock(this.session, SqlText.ROW_LOCK, row);
		}
		known.add(name);
		return new Locked(name, found.get(0).number(0), null);
	}

	private Locked select(String name, RowLock row, KnownRows known) {
		long start = System.nanoTime();
		// A query that finds no row would lock the gap
		List<SqlRow> found = (known.contains(name) || !locksGaps())
				? this.dialect.lock(this.session, SqlText.ROW_SELECT, row) : List.of();
		if (found.isEmpty()) {
			try {
				this.dialect.lock(this.session, SqlText.ROW_INSERT, row);
			}
			catch (DuplicateKeyException ex) {
				// Another transaction has inserted the row, so it can be locked now
			}
			found = this.dialect.lock(this.session, SqlText.ROW_SELECT, row);
		}
		if (found.isEmpty()) {
			throw new TransactionConflictException("The row of the lock is newer than the transaction's snapshot");
		}
		if (found.get(0).number(0) != 0) {
			known.add(name);
		}
		// A statement reads the clock before it waits. A holder that came later, but was
		// first, could have had a larger token and rolled it back
		boolean waited = System.nanoTime() - start > SHORTEST_WAIT.toNanos();
		return new Locked(name, found.get(0).number(0),
				waited ? this.session.query("{clock}").get(0).number(0) : found.get(0).number(1));
	}

	/**
	 * Return whether {@link #token} must check the snapshot. Ask before any row is
	 * locked.
	 */
	boolean mayHaveStaleSnapshot(boolean joined) {
		if (joined) {
			return this.session.mayHaveStaleSnapshot();
		}
		// A server, a wrapper or a listener can give a new transaction a snapshot too
		List<String> kind = List.of(this.session.url(),
				String.valueOf(TransactionSynchronizationManager.getCurrentTransactionName()));
		if (!this.beginFresh.contains(kind) && this.dialect.mayHaveStaleSnapshot(this.session)) {
			return true;
		}
		this.beginFresh.add(kind);
		return false;
	}

	/**
	 * Return a token that is larger than those of all earlier holders. Call it after the
	 * last wait, because the check takes a snapshot if there is none yet.
	 * @param checked whether the transaction {@link #mayHaveStaleSnapshot}
	 * @throws CannotAcquireLockException if the snapshot lacks the work of the last
	 * holder
	 */
	long token(Locked row, boolean joined, boolean checked) {
		if (row.clock() == null) {
			return row.token();
		}
		if (checked && row.token() != 0 && !isLocked(row.name(), row.token())) {
			throw new TransactionConflictException(
					"Another holder has changed data since the transaction's first read");
		}
		if (row.token() == Long.MAX_VALUE) {
			throw new DataIntegrityViolationException("Overflow",
					new SQLException("The token is out of range", LockFailure.OUT_OF_RANGE));
		}
		long token = Math.max(row.token(), row.clock()) + 1;
		this.dialect.lock(this.session, SqlText.ROW_UPDATE,
				new RowLock(Map.of("name", new SqlKey(row.name()), "token", token), Duration.ZERO, joined));
		return token;
	}

	/** Return whether the current transaction sees a token in the row of a lock. */
	boolean isLocked(String name, long token) {
		return this.session.query(FIND, Map.of("name", new SqlKey(name)))
			.stream()
			.anyMatch((row) -> row.number(0) == token);
	}

	/**
	 * Return whether the database can undo a lock and let the transaction continue. After
	 * a deadlock, H2, MySQL, and MariaDB roll back the whole transaction, but accept
	 * further statements.
	 */
	boolean canLoseLocks() {
		return !this.dialect.has(SqlTrait.ABORTS_ON_ERROR);
	}

	boolean takesSnapshotAtFirstRead() {
		return this.dialect.has(SqlTrait.SNAPSHOT_AT_FIRST_READ);
	}

	boolean locksGaps() {
		return this.dialect.has(SqlTrait.LOCKS_GAPS);
	}

	SqlDatabase database() {
		return this.session.database();
	}

	/**
	 * Check that the table exists.
	 * @throws org.lockspring.LockUnavailableException if it cannot be used
	 */
	void require() {
		try {
			this.session.require("SELECT token FROM lock_entry WHERE 1 = 0");
		}
		catch (DataAccessException ex) {
			throw LockFailure.translate(ex, "Locks cannot be used", database());
		}
	}

	/**
	 * A locked row.
	 *
	 * @param token the token in the row; zero if nobody has held the lock
	 * @param clock the time after the wait; {@code null} if the token is already that of
	 * this transaction
	 */
	record Locked(String name, long token, @Nullable Long clock) {
	}

}
