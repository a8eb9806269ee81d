package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.LostTransactions;
import org.lockspring.sql.internal.SqlEffect;
import org.lockspring.sql.internal.SqlKind;

/**
 * Decides whether to commit what a failed batch or procedure has left, as auto-commit
 * would. An error that has rolled the transaction back has also undone the rows that the
 * driver reports as done.
 */
final class PartialWork {

	private final Connection connection;

	private final SqlKind kind;

	/** Tells whether an error leaves the transaction's earlier work in place. */
	private final Predicate<SQLException> harmless;

	private @Nullable Savepoint start;

	PartialWork(Connection connection, SqlKind kind, Predicate<SQLException> harmless) {
		this.connection = connection;
		this.kind = kind;
		this.harmless = harmless;
	}

	/** Call this in the transaction, right before the statement. */
	void begin() throws SQLException {
		// This driver goes on after an error, and reports only the first one
		if (this.kind.has(SqlEffect.SEVERAL) && !this.kind.has(SqlEffect.MAY_COMMIT)
				&& String.valueOf(this.connection.getMetaData().getDriverName()).contains("MariaDB")) {
			this.start = this.connection.setSavepoint();
		}
	}

	boolean survives(SQLException failure) {
		if (this.kind.isAtomic() || LostTransactions.isDisconnection(failure) || UnfenceableSql.includes(failure)) {
			return false;
		}
		for (SQLException error = failure; error != null; error = error.getNextException()) {
			if (!this.harmless.test(error)) {
				return false;
			}
		}
		try {
			if (this.start != null) {
				this.connection.releaseSavepoint(this.start);
			}
			return true;
		}
		catch (SQLException ex) {
			failure.addSuppressed(ex); // the savepoint has ended with its transaction
			return false;
		}
	}

}
