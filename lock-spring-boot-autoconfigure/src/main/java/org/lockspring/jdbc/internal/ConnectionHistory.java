package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.sql.internal.PlainSql;
import org.lockspring.sql.internal.SqlEffect;
import org.lockspring.sql.internal.SqlKind;
import org.lockspring.sql.internal.SqlSyntax;

import org.springframework.jdbc.UncategorizedSQLException;

/**
 * The events on one wrapped connection that spare the library a request. If the wrapper
 * may have missed one, the library sends that request.
 */
public final class ConnectionHistory {

	/** The drivers' connections that were not read-only as their pool hands them out. */
	private static final Set<Connection> WRITABLE = Collections
		.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

	/** A false match only costs a check. */
	private static final Pattern ROLLBACK = Pattern.compile("\\b(ROLLBACK|ABORT)\\b", Pattern.CASE_INSENSITIVE);

	private final Connection target;

	/** Stands for the time since the first mark after the last disturbance. */
	private volatile @Nullable Mark current;

	/** Whether the application may have a way to the driver's connection. */
	private volatile boolean bypassed;

	/** Whether SQL or the driver's own API may have changed the session's settings. */
	private boolean reconfigured;

	private boolean setReadOnly;

	/** The application's errors and rollbacks, any of which may have undone a claim. */
	private final AtomicInteger setbacks = new AtomicInteger();

	private int commits;

	private volatile @Nullable Consumer<SqlKind> listener;

	ConnectionHistory(Connection target) {
		this.target = target;
	}

	/**
	 * Begin to watch the open transaction of a connection. Every statement of that
	 * transaction must pass through this very connection, which JTA does not ensure.
	 * @return {@code null} if the transaction could lose its work unseen
	 */
	public static @Nullable Mark mark(Connection connection) {
		return inspect(connection, ConnectionHistory::mark).orElse(null);
	}

	/**
	 * Return a check whether the wrapper has since seen an error or a rollback of the
	 * application. Any thread may call it.
	 */
	public static BooleanSupplier watchSetbacks(Connection connection) {
		return ConnectionHistory.<BooleanSupplier>inspect(connection, (history) -> {
			int before = history.setbacks.get();
			return () -> history.setbacks.get() != before;
		}).orElse(() -> false);
	}

	/** Return a check whether a commit may have been sent since. */
	public static BooleanSupplier watchCommits(Connection connection) {
		return ConnectionHistory.<BooleanSupplier>inspect(connection, (history) -> {
			int before = history.commits;
			return () -> history.commits != before;
		}).orElse(() -> true);
	}

	/**
	 * Call a listener before each later statement of the application, and no other one.
	 */
	public static void watchStatements(Connection connection, Consumer<SqlKind> listener) {
		var unused = inspect(connection, (history) -> history.listener = listener);
	}

	private static <T> Optional<T> inspect(Connection connection, Question<T> question) {
		try {
			return connection.isWrapperFor(ConnectionHistory.class)
					? Optional.ofNullable(question.ask(connection.unwrap(ConnectionHistory.class))) : Optional.empty();
		}
		catch (SQLException ex) {
			LostTransactions.failed(connection, ex);
			throw new UncategorizedSQLException("Inspect the open transaction", null, ex);
		}
	}

	private @Nullable Mark mark() throws SQLException {
		if (this.current == null && !this.bypassed && ObservedTransaction.syntaxOf(this.target) == SqlSyntax.MYSQL
				&& !DriverSetting.REPLAY.isIn(String.valueOf(this.target.getMetaData().getURL()))) {
			this.current = new Mark();
		}
		return this.current;
	}

	/** Ask the wrapper of this history, unless the answer is known. */
	boolean isReadOnly(Connection connection) throws SQLException {
		if (this.setReadOnly || this.reconfigured) {
			return connection.isReadOnly();
		}
		Connection physical = this.target.unwrap(Connection.class);
		if (physical != null && WRITABLE.contains(physical)) {
			return false;
		}
		boolean readOnly = connection.isReadOnly();
		if (!readOnly) {
			WRITABLE.add(physical);
		}
		return readOnly;
	}

	boolean isMarked() {
		return this.current != null;
	}

	/** Note a text that the application sends. */
	void sending(String sql, SqlKind kind) {
		Consumer<SqlKind> watching = this.listener;
		if (watching != null) {
			watching.accept(kind);
		}
		if (kind.has(SqlEffect.CONFIGURES)) {
			reconfigure();
			if (ROLLBACK.matcher(sql).find()) {
				setback();
			}
		}
		if (isMarked() && !PlainSql.isPlain(sql)) {
			disturb();
		}
	}

	void setReadOnly(boolean readOnly) {
		this.setReadOnly = readOnly;
	}

	/** Note an error, or a call that may undo or commit the transaction's work. */
	void disturb() {
		this.current = null;
	}

	/** Note an error or a rollback of the application. */
	void setback() {
		this.setbacks.incrementAndGet();
		disturb();
	}

	/** Note a commit, before it is sent. */
	void committing() {
		this.commits++;
	}

	/** Note that the application has an object that leads to the driver's connection. */
	void bypass() {
		this.bypassed = true;
		disturb();
	}

	/** Note that the application may do anything unseen, also to the session. */
	void loseSight() {
		reconfigure();
		bypass();
	}

	/**
	 * The session outlasts this wrapper, and finding it would take a call to the pool.
	 */
	private void reconfigure() {
		if (!this.reconfigured) {
			this.reconfigured = true;
			WRITABLE.clear();
		}
	}

	private interface Question<T> {

		@Nullable T ask(ConnectionHistory history) throws SQLException;

	}

	/** A point in a transaction, whose work until then can be relied on. */
	public final class Mark {

		private Mark() {
		}

		/**
		 * Return whether the wrapper has seen everything since, and all of it was plain
		 * queries or DML without an error.
		 */
		public boolean isUndisturbed() {
			return equals(ConnectionHistory.this.current);
		}

		/** Note a use of the connection beneath the wrapper. Any thread may call it. */
		public void disturb() {
			ConnectionHistory.this.disturb();
		}

	}

}
