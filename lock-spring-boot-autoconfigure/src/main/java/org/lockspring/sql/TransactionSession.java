package org.lockspring.sql;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * A session in a transaction of the application. Applications call this interface in a
 * dialect, and do not implement it.
 *
 * @since 0.1.0
 */
public interface TransactionSession extends SqlSession {

	/**
	 * Return a session whose statements the driver cancels after a time, even if the
	 * transaction has a longer timeout.
	 * @param timeout the time, rounded up to one second or more
	 * @return a session on the same connection
	 */
	SqlSession withTimeout(Duration timeout);

	/**
	 * Run statements, and roll back to a savepoint if they fail.
	 * @param statements the statements
	 * @return their result
	 */
	List<SqlRow> withSavepoint(Supplier<List<SqlRow>> statements);

	/**
	 * Run a statement that is expected to fail in some states.
	 * @param sql a statement without parameters
	 * @param code the vendor code of the expected error
	 * @return whether it has failed with that code
	 */
	boolean failsWith(String sql, int code);

	/**
	 * Return whether the isolation level is REPEATABLE READ or above.
	 * @return whether all queries of the transaction read one snapshot
	 */
	boolean keepsSnapshot();

}
