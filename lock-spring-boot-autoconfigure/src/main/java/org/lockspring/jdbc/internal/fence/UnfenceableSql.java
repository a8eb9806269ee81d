package org.lockspring.jdbc.internal.fence;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.internal.ManagedLease;
import org.lockspring.jdbc.internal.ForeignTransactions;
import org.lockspring.jdbc.internal.UnusableTableException;

/**
 * Explains the errors of correct SQL that cannot run in one transaction with a claim. The
 * server's own message would blame the application's statement, or a missing table.
 */
final class UnfenceableSql {

	private static final String ACTIVE_TRANSACTION = "25001";

	private static final String INVALID_TERMINATION = "2D000";

	/** MySQL's ER_GTID_UNSAFE_NON_TRANSACTIONAL_TABLE. */
	private static final int NON_TRANSACTIONAL_TABLE = 1785;

	/** MySQL's ER_TABLE_NOT_LOCKED. */
	private static final int TABLE_NOT_LOCKED = 1100;

	private static final String FENCED = "its write runs in a transaction with the claim of the fencing token, ";

	private UnfenceableSql() {
	}

	/** Return whether the transaction around a statement has caused its error. */
	static boolean includes(SQLException error) {
		return ACTIVE_TRANSACTION.equals(error.getSQLState()) || INVALID_TERMINATION.equals(error.getSQLState())
				|| isMySql(error, NON_TRANSACTIONAL_TABLE);
	}

	/** Return the exception for an error of the application's statement. */
	static Exception explainStatement(SQLException error, List<ManagedLease> leases) {
		if (ACTIVE_TRANSACTION.equals(error.getSQLState())) {
			return refusal(leases,
					FENCED + "but has a statement that must precede a transaction, such as SET TRANSACTION",
					"Take that statement out of the procedure or the text. To choose an isolation level, give the "
							+ "method @Transactional(isolation = ...)",
					error);
		}
		if (INVALID_TERMINATION.equals(error.getSQLState())) {
			return refusal(leases, FENCED + "which its procedure cannot commit or roll back",
					"Take COMMIT and ROLLBACK out of the procedure. Each call is committed when it returns", error);
		}
		if (isMySql(error, NON_TRANSACTIONAL_TABLE)) {
			return refusal(leases,
					FENCED + "in which GTIDs forbid a change of a table without transactions, such as MyISAM",
					"Convert the table with ALTER TABLE ... ENGINE = InnoDB", error);
		}
		return error;
	}

	/** Return the exception for a failed claim on the application's connection. */
	static RuntimeException explainClaim(RuntimeException failure, List<ManagedLease> leases) {
		for (Throwable cause : Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause).toList()) {
			if (cause instanceof SQLException error && isMySql(error, TABLE_NOT_LOCKED)) {
				return refusal(leases, FENCED + "but after LOCK TABLES, its connection cannot use the library's table",
						"Remove LOCK TABLES and UNLOCK TABLES. To keep out writers without this lock, make the method "
								+ "@Transactional, and read with SELECT ... FOR UPDATE",
						failure);
			}
			if (cause instanceof UnusableTableException table && table.isMissing()) {
				return refusal(leases, FENCED + "but the library's table " + table.problem()
						+ ". The connection may have changed its schema, as with USE, SET search_path or Flyway",
						"Set lock.tables.schema to the schema that has the library's tables. If each tenant has its "
								+ "own, create them in this one too",
						failure);
			}
		}
		return failure;
	}

	private static boolean isMySql(SQLException error, int code) {
		return error.getErrorCode() == code && "HY000".equals(error.getSQLState());
	}

	private static RuntimeException refusal(List<ManagedLease> leases, String problem, String remedy, Exception cause) {
		ManagedLease lease = leases.stream()
			.filter((each) -> each.mode() == LockMode.CORRECTNESS)
			.findFirst()
			.orElseThrow();
		return new InvalidLockDefinitionException(ForeignTransactions.subject(lease), problem, remedy, cause);
	}

}
