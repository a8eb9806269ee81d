package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Limits how long one statement on {@code lock_entry} waits for a row that another
 * transaction has locked. The limit is part of the statement, so it needs neither a
 * second round trip nor session state.
 * <p>
 * A brief wait is 100 ms. It outlasts the statement of a rival, which would otherwise
 * cause an error in the log of PostgreSQL or of the MariaDB driver.
 */
enum RowWait {

	// The setting ends with the statement's transaction. Zero would mean no limit
	POSTGRESQL("", "", "(SELECT CAST(:name AS VARCHAR) WHERE set_config('lock_timeout', '100ms', TRUE) IS NOT NULL)",
			"(SELECT CAST(:name AS VARCHAR) WHERE set_config('lock_timeout', '1ms', TRUE) IS NOT NULL)"),

	// The lock timeouts count whole seconds
	MARIADB("SET STATEMENT max_statement_time=0.1 FOR ",
			"SET STATEMENT innodb_lock_wait_timeout=0, lock_wait_timeout=0 FOR ", ":name", ":name"),

	// Has no wait below one second. MySQL 5.7 ignores both comments, MariaDB the first
	MYSQL("", "", RowWait.MYSQL_NAME, RowWait.MYSQL_NAME),

	H2("", "", "COALESCE((SELECT name FROM lock_entry WHERE name = :name FOR UPDATE WAIT 0.1), :name)",
			"COALESCE((SELECT name FROM lock_entry WHERE name = :name FOR UPDATE NOWAIT), :name)");

	private static final String MYSQL_NAME = "COALESCE((SELECT name FROM (SELECT name FROM lock_entry "
			+ "WHERE name = :name LIMIT 1 FOR UPDATE /*!80001 NOWAIT */ /*M! NOWAIT */) AS locked), :name)";

	private final String briefPrefix;

	private final String noWaitPrefix;

	private final String briefName;

	private final String noWaitName;

	RowWait(String briefPrefix, String noWaitPrefix, String briefName, String noWaitName) {
		this.briefPrefix = briefPrefix;
		this.noWaitPrefix = noWaitPrefix;
		this.briefName = briefName;
		this.noWaitName = noWaitName;
	}

	static RowWait of(Connection connection) throws SQLException {
		return switch (JdbcDialect.of(connection)) {
			case POSTGRESQL -> POSTGRESQL;
			case H2 -> H2;
			case MYSQL -> connection.getMetaData().getDatabaseProductName().contains("MariaDB") ? MARIADB : MYSQL;
		};
	}

	/**
	 * Return a statement that fails if its row stays locked.
	 * @param sql a statement that selects or inserts its row with {@code {name}}
	 * @param brief whether it may wait briefly, instead of not at all
	 */
	String limit(String sql, boolean brief) {
		return brief ? this.briefPrefix + sql.replace("{name}", this.briefName)
				: this.noWaitPrefix + sql.replace("{name}", this.noWaitName);
	}

}
