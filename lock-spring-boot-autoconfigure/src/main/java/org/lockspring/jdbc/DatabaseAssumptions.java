package org.lockspring.jdbc;

import java.sql.Connection;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

import org.lockspring.backend.Assumption;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Checks the settings of a database, each time with a connection from the pool.
 */
final class DatabaseAssumptions {

	private static final Pattern NOT_DURABLE = Pattern
		.compile("fsync off|synchronous_commit off|innodb_flush_log_at_trx_commit [02]");

	static final Assumption DURABILITY = Assumption.unchecked("Committed data survives a crash of the database");

	private DatabaseAssumptions() {
	}

	/**
	 * Return whether committed data survives a crash. The caller knows the risk.
	 */
	static Assumption durability(AutoCommitDataSource database) {
		try {
			return database.call((dialect) -> {
				String settings = Objects.requireNonNull(
						new JdbcTemplate(database).queryForObject(dialect.durabilitySettings(), String.class));
				return DURABILITY.withRisk("", dialect.durabilityRemedy())
					.withEvidence(settings.isEmpty() ? null : !NOT_DURABLE.matcher(settings).find(), settings);
			});
		}
		catch (RuntimeException ex) {
			return DURABILITY.withEvidence(null, String.valueOf(ex.getMessage()));
		}
	}

	/**
	 * Return whether the database ends the transaction of a holder that stalls. Without a
	 * timeout, it depends on the holders whether that is ever necessary.
	 */
	static Assumption idleTimeout(AutoCommitDataSource database) {
		Assumption unknown = Assumption
			.unchecked("No holder stalls inside a transaction, or the database ends the transaction");
		try {
			return database.call((dialect) -> {
				List<String> timeouts = new JdbcTemplate(database).query(dialect.idleTimeout(),
						(row, index) -> row.getString(1) + " is " + row.getString(2));
				return unknown
					.withRisk("the next holder waits until the connection breaks", dialect.idleTimeoutRemedy())
					.withEvidence(timeouts.stream().allMatch((each) -> each.endsWith(" is 0")) ? null : Boolean.TRUE,
							String.join(", ", timeouts));
			});
		}
		catch (RuntimeException ex) {
			return unknown.withEvidence(null, String.valueOf(ex.getMessage()));
		}
	}

	/** Return whether transactions read only committed data by default. */
	static Assumption isolation(AutoCommitDataSource database) {
		Assumption unknown = Assumption.unchecked("Transactions read only committed data")
			.withRisk("a holder continues with data that an older holder rolls back",
					"spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED");
		try {
			int level = database.call((dialect) -> Objects.requireNonNull(new JdbcTemplate(database)
				.execute((ConnectionCallback<Integer>) Connection::getTransactionIsolation)));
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
