package org.lockspring.jdbc.internal;

import java.sql.SQLException;
import java.util.Objects;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.internal.BuiltInDialects;

import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;

/**
 * Interprets the exceptions of a {@link JdbcSession}, and the classes of SQL states that
 * all databases share.
 */
public final class LockFailure {

	/** There was no connection on which to send a statement. */
	static final String NOT_CONNECTED = "08001";

	/** The state and code of a refused login. SQL Server and Oracle have their own. */
	private static final Pattern LOGIN = Pattern.compile("28.*|S0001 18456|72000 1017");

	public static final String OUT_OF_RANGE = "22003";

	// Data, integrity, transaction state, rollback, syntax and rights, object not ready;
	// the server has cancelled the statement
	private static final Pattern ANSWERED = Pattern.compile("(22|23|25|40|42|55)...|57014|" + NOT_CONNECTED);

	private LockFailure() {
	}

	/**
	 * Return whether the database has not executed a statement because of another one: a
	 * deadlock, a serialization failure, a row lock, or two clients that insert one row.
	 */
	public static boolean isConcurrent(Throwable ex) {
		return ex instanceof TransientDataAccessException || ex instanceof DuplicateKeyException;
	}

	/**
	 * Return whether a {@linkplain #isConcurrent concurrent} statement had another effect
	 * than a long wait, so that the transaction would read outdated data, or has ended.
	 */
	public static boolean isConflict(DataAccessException ex) {
		return (ex instanceof ConcurrencyFailureException && !(ex instanceof RowBlockedException))
				|| ex instanceof DuplicateKeyException;
	}

	/**
	 * Return whether the database has certainly not executed the statement. Otherwise,
	 * the lock may have been acquired and must be released.
	 */
	public static boolean isAnswered(DataAccessException ex) {
		return ex instanceof ConcurrencyFailureException || ex instanceof UnusableTableException
				|| (ex.getCause() instanceof SQLException cause && ANSWERED.matcher(state(cause)).matches());
	}

	/**
	 * Translate an error of a statement on the table {@code lock_entry}.
	 * @param ex the error
	 * @param what a clause that names the lock and the failed operation
	 * @param database the database, {@code null} if it has not answered yet
	 * @return the exception to throw
	 */
	public static LockUnavailableException translate(DataAccessException ex, String what,
			@Nullable SqlDatabase database) {
		Throwable error = (ex.getCause() instanceof SQLException cause) ? cause : ex;
		String table = TableKind.ENTRY.name((database != null) ? database.tables() : LockTables.DEFAULT);
		if (database != null && ex instanceof UnusableTableException unusable) {
			return new LockUnavailableException("%s: the table %s %s. %s".formatted(what, table, unusable.problem(),
					unusable.remedy(TableKind.ENTRY)), unusable, false);
		}
		String remedy = null;
		if (state(error).startsWith("42")) {
			remedy = "Check that the database of spring.datasource.url exists, and that its user may connect";
		}
		else if (state(error).equals(OUT_OF_RANGE) || (database != null && error instanceof SQLException sql
				&& database.dialect().classify(state(sql), sql.getErrorCode()) == SqlError.OUT_OF_RANGE)) {
			remedy = ("The lock's token has reached the maximum. To restart it from the database's clock, run: "
					+ "UPDATE %s SET token = 1 WHERE token = %d")
				.formatted(table, Long.MAX_VALUE);
		}
		for (Throwable cause = error; cause != null; cause = cause.getCause()) {
			if (cause instanceof SQLException sql && LOGIN.matcher(state(sql) + " " + sql.getErrorCode()).matches()) {
				remedy = "Check spring.datasource.username and spring.datasource.password";
			}
		}
		String message = what + ": " + error.getMessage() + ". ";
		String advice = (ex instanceof RowBlockedException)
				? "End the transaction that has locked its row in the table " + table
				: "Check spring.datasource.* and the server";
		if (ex instanceof RowBlockedException && database != null) {
			advice += ". " + database.blockerRemedy("lock_entry");
		}
		if (ex instanceof CannotGetJdbcConnectionException) {
			advice += ". If it accepts connections, limit the wait for silent ones: on a Druid pool, a shared "
					+ "pool or a @LockDataSource, set the driver's "
					+ ((database != null && BuiltInDialects.isPostgreSql(database.dialect())) ? "loginTimeout"
							: "connect timeout")
					+ " and the pool's validation timeout";
		}
		return (remedy != null) ? new LockUnavailableException(message + remedy, error, false)
				: new LockUnavailableException(message + advice, error, true);
	}

	private static String state(Throwable ex) {
		return (ex instanceof SQLException sql) ? Objects.requireNonNullElse(sql.getSQLState(), "") : "";
	}

}
