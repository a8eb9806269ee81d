package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.lockspring.backend.Assumption;
import org.lockspring.sql.SqlSetting;
import org.lockspring.sql.SqlTrait;

/**
 * Checks the settings of a database, each time with a connection from the pool.
 */
public final class DatabaseAssumptions {

	private DatabaseAssumptions() {
	}

	/** Return whether committed data survives a crash. The caller knows the risk. */
	public static Assumption durability(Supplier<AutoCommitDataSource> database) {
		return inspect(database, SqlSetting.DURABILITY,
				Assumption.unchecked("database-durability", "Committed data survives a crash of the database"));
	}

	/** Return whether a failover keeps committed data. The caller knows the risk. */
	public static Assumption replication(Supplier<AutoCommitDataSource> database) {
		return inspect(database, SqlSetting.REPLICATION,
				Assumption
					.unchecked("database-failover",
							"The database does not fail over to a standby that lacks the newest rows")
					.withRisk("", "If the database has standbys, replicate to them synchronously"));
	}

	/**
	 * Return whether the database ends the transaction of a holder that stalls. Without a
	 * timeout, it depends on the holders whether that is ever necessary.
	 */
	public static Assumption idleTimeout(AutoCommitDataSource database) {
		return inspect(() -> database, SqlSetting.IDLE_TIMEOUT,
				Assumption
					.unchecked("idle-transactions",
							"No holder stalls inside a transaction, or the database ends the transaction")
					.withRisk("the next holder waits until the connection breaks", ""));
	}

	private static Assumption inspect(Supplier<AutoCommitDataSource> database, SqlSetting setting, Assumption unknown) {
		try {
			SqlSetting.Finding found = database.get().call((session) -> session.dialect().inspect(setting, session));
			return unknown.withRisk(unknown.risk(), found.remedy().isEmpty() ? unknown.remedy() : found.remedy())
				.withEvidence(found.holds(), found.evidence());
		}
		catch (RuntimeException ex) {
			return unknown.withEvidence(null, String.valueOf(ex.getMessage()));
		}
	}

	/** Return an assumption if the dialect has never run on a server. */
	public static Stream<Assumption> untested(Supplier<AutoCommitDataSource> database) {
		try {
			return database.get()
				.call((session) -> session.dialect().has(SqlTrait.UNTESTED) ? Stream
					.of(Assumption.unchecked("database-dialect", "The library's statements work on this database")
						.withEvidence(null,
								"untested on " + session
									.withConnection((connection) -> connection.getMetaData().getDatabaseProductName()))
						.withRisk("locks fail, or do not exclude each other",
								"Test the locks on it with concurrent callers before you rely on them"))
						: Stream.empty());
		}
		catch (RuntimeException ex) {
			return Stream.empty(); // the other assumptions report why
		}
	}

	/** Return whether transactions read only committed data by default. */
	public static Assumption isolation(AutoCommitDataSource database) {
		Assumption unknown = Assumption.unchecked("database-isolation", "Transactions read only committed data")
			.withRisk("a holder continues with data that an older holder rolls back",
					"spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED");
		try {
			int level = database.call((session) -> session.withConnection(Connection::getTransactionIsolation));
			return unknown.withEvidence(level >= Connection.TRANSACTION_READ_COMMITTED, switch (level) {
				case Connection.TRANSACTION_READ_COMMITTED -> "READ COMMITTED";
				case Connection.TRANSACTION_REPEATABLE_READ -> "REPEATABLE READ";
				case Connection.TRANSACTION_SERIALIZABLE -> "SERIALIZABLE";
				default -> "READ UNCOMMITTED";
			});
		}
		catch (RuntimeException ex) {
			return unknown.withEvidence(null, String.valueOf(ex.getMessage()));
		}
	}

}
