package org.lockspring.jdbc;

import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.TransientDataAccessException;

/**
 * Interprets the errors of a database by their SQL states and vendor codes.
 */
final class LockFailure {

	/** There was no connection on which to send a statement. */
	static final String NOT_CONNECTED = "08001";

	// PostgreSQL; MySQL, MariaDB and H2; H2 without any table
	private static final Set<String> MISSING_TABLE = Set.of("42P01", "42S02", "42S04");

	// The statement has no access to the table or a column, or they do not exist
	private static final String ACCESS = "42";

	private static final String LOGIN = "28";

	private static final String POSTGRESQL_LOCK_TIMEOUT = "55P03";

	private static final int MYSQL_LOCK_TIMEOUT = 1205;

	// The wait for a row lock was too long; the row has changed since the snapshot
	private static final Set<Integer> MYSQL_CONCURRENT = Set.of(MYSQL_LOCK_TIMEOUT, 1020);

	// PostgreSQL; H2
	private static final Set<String> BLOCKED = Set.of(POSTGRESQL_LOCK_TIMEOUT, "HYT00");

	// The lock timeout; MariaDB's max_statement_time; MySQL's NOWAIT
	private static final Set<Integer> MYSQL_BLOCKED = Set.of(MYSQL_LOCK_TIMEOUT, 1969, 3572);

	private static final String OUT_OF_RANGE = "22003";

	// Two clients have inserted one row; a deadlock or a serialization failure
	private static final Pattern CONFLICT = Pattern.compile("(23|40)...");

	// Data, integrity, transaction state, rollback, syntax and rights, object not ready;
	// PostgreSQL has cancelled the statement
	private static final Pattern ANSWERED = Pattern.compile("(22|23|25|40|42|55)...|57014|" + NOT_CONNECTED);

	private LockFailure() {
	}

	/**
	 * Return whether the database has not executed a statement because of another one: a
	 * deadlock, a serialization failure, a row lock, or two clients that insert one row.
	 */
	static boolean isConcurrent(Throwable ex) {
		return ex instanceof TransientDataAccessException || (ex.getCause() instanceof SQLException cause
				&& (state(cause).startsWith("23") || state(cause).equals(POSTGRESQL_LOCK_TIMEOUT)
						|| MYSQL_CONCURRENT.contains(cause.getErrorCode())));
	}

	/**
	 * Return whether a {@linkplain #isConcurrent concurrent} statement had another effect
	 * than a long wait, so that the transaction would read outdated data, or has ended.
	 */
	static boolean isConflict(DataAccessException ex) {
		return !(ex.getCause() instanceof SQLException cause) || (cause.getErrorCode() != MYSQL_LOCK_TIMEOUT
				&& (CONFLICT.matcher(state(cause)).matches() || MYSQL_CONCURRENT.contains(cause.getErrorCode())));
	}

	/**
	 * Return whether the database has certainly not executed the statement. Otherwise,
	 * the lock may have been acquired and must be released.
	 */
	static boolean isAnswered(LockUnavailableException ex) {
		return isBlocked(ex)
				|| (ex.getCause() instanceof SQLException cause && ANSWERED.matcher(state(cause)).matches());
	}

	/** Return whether a statement has reached its {@link RowWait}, and had no effect. */
	static boolean isBlocked(RuntimeException ex) {
		return ex.getCause() instanceof SQLException cause && isBlocked(cause);
	}

	private static boolean isBlocked(SQLException ex) {
		return BLOCKED.contains(state(ex)) || MYSQL_BLOCKED.contains(ex.getErrorCode());
	}

	static boolean isMissingTable(@Nullable SQLException ex) {
		return ex != null && MISSING_TABLE.contains(state(ex));
	}

	/**
	 * Translate an error of a statement on the table {@code lock_entry}.
	 * @param ex the error from the driver
	 * @param what a clause that names the lock and the failed operation
	 * @param dialect the database, {@code null} if it has not answered yet
	 * @return the exception to throw
	 */
	static LockUnavailableException translate(SQLException ex, String what, @Nullable JdbcDialect dialect) {
		String remedy = null;
		if (dialect != null && isMissingTable(ex)) {
			remedy = "Set lock.jdbc.initialize-schema=always, or run: " + dialect.createStatement("lock");
		}
		else if (state(ex).startsWith(ACCESS)) {
			remedy = "Grant SELECT, INSERT, UPDATE and DELETE on the table lock_entry to the database's user";
		}
		else if (state(ex).equals(OUT_OF_RANGE)) {
			remedy = ("The lock's token has reached the maximum. To restart it from the database's clock, run: "
					+ "UPDATE lock_entry SET token = 1 WHERE token = %d")
				.formatted(Long.MAX_VALUE);
		}
		for (Throwable cause = ex; cause != null; cause = cause.getCause()) {
			if (cause instanceof SQLException sql && state(sql).startsWith(LOGIN)) {
				remedy = "Set spring.datasource.username and .password";
			}
		}
		String message = what + ": " + ex.getMessage() + ". ";
		String advice = isBlocked(ex) ? "End the transaction that has locked its row in the table lock_entry"
				: "Check spring.datasource.* and the server";
		return (remedy != null) ? new LockUnavailableException(message + remedy, ex, false)
				: new LockUnavailableException(message + advice, ex, true);
	}

	private static String state(SQLException ex) {
		return Objects.requireNonNullElse(ex.getSQLState(), "");
	}

}
