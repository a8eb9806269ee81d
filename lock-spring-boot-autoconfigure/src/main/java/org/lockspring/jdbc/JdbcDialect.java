package org.lockspring.jdbc;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;

import org.lockspring.InvalidLockDefinitionException;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.function.ThrowingSupplier;

/**
 * The supported databases, and the SQL in which they differ: a statement that acquires a
 * lock and returns the result, and an expression for the clock in microseconds since
 * 1970, which no time zone changes. {@code docs/jdbc.md} describes how to add a database.
 * <p>
 * A lock is granted if it has no row, or if its row has expired, or belongs to the same
 * owner or to its predecessor. A new token is greater than the row's token and not below
 * the clock. Tokens therefore rise even if the row was deleted long ago.
 */
enum JdbcDialect {

	POSTGRESQL("CAST(EXTRACT(EPOCH FROM CLOCK_TIMESTAMP()) * 1000000 AS BIGINT)", """
			WITH granted AS (
				INSERT INTO lock_entry AS held (name, owner, token, expires_at)
				VALUES ({name}, :owner, {now} + 1, {now} + :ttl)
				ON CONFLICT (name) DO UPDATE SET
					owner = excluded.owner,
					token = CASE WHEN held.owner = excluded.owner THEN held.token
						ELSE GREATEST(held.token + 1, excluded.token) END,
					expires_at = excluded.expires_at
				WHERE held.expires_at <= {now} OR held.owner IN (excluded.owner, :predecessor)
				RETURNING token
			)
			SELECT 1, token, 0, '' FROM granted
			UNION ALL
			SELECT 0, token, expires_at - {now}, owner FROM lock_entry
			WHERE name = :name AND NOT EXISTS (SELECT 1 FROM granted)"""),

	// Returns no row if the lock is busy
	H2("CAST(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000000 AS BIGINT)", """
			SELECT 1, token, 0, '' FROM FINAL TABLE (
				MERGE INTO lock_entry AS held
				USING (VALUES (CAST({name} AS VARCHAR), CAST(:owner AS VARCHAR), CAST(:predecessor AS VARCHAR),
					{now}, {now} + CAST(:ttl AS BIGINT))) AS asked (name, owner, predecessor, clock, expires_at)
				ON held.name = asked.name
				WHEN MATCHED AND (held.expires_at <= asked.clock OR held.owner IN (asked.owner, asked.predecessor))
				THEN UPDATE SET
					owner = asked.owner,
					token = CASE WHEN held.owner = asked.owner THEN held.token
						ELSE GREATEST(held.token + 1, asked.clock + 1) END,
					expires_at = asked.expires_at
				WHEN NOT MATCHED THEN INSERT (name, owner, token, expires_at)
					VALUES (asked.name, asked.owner, asked.clock + 1, asked.expires_at)
			)"""),

	/**
	 * MySQL and MariaDB. The generated key is the token if the lock was granted, and zero
	 * otherwise. An assignment sees the results of those before it: the last one compares
	 * the new owner.
	 * <p>
	 * At the default isolation level, an UPDATE that finds no row locks the gap where the
	 * row would be, and a transaction can write to a row that is newer than its snapshot.
	 */
	MYSQL("TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))", """
			INSERT INTO lock_entry (name, owner, token, expires_at)
			VALUES ({name}, :owner, LAST_INSERT_ID({now} + 1), {now} + :ttl)
			ON DUPLICATE KEY UPDATE
				token = IF(owner = :owner, LAST_INSERT_ID(token),
					IF(owner = :predecessor OR expires_at <= {now}, LAST_INSERT_ID(GREATEST(token + 1, {now} + 1)),
						token + LAST_INSERT_ID(0))),
				owner = IF(owner = :predecessor OR expires_at <= {now}, :owner, owner),
				expires_at = IF(owner = :owner, {now} + :ttl, expires_at)""");

	private final String now;

	private final String acquire;

	JdbcDialect(String now, String acquire) {
		this.now = now;
		this.acquire = withClock(acquire);
	}

	/**
	 * Return the dialect of the database behind a connection.
	 * @throws InvalidLockDefinitionException if the database is not supported
	 */
	static JdbcDialect of(Connection connection) throws SQLException {
		String product = String.valueOf(connection.getMetaData().getDatabaseProductName());
		String name = product.toLowerCase(Locale.ROOT).replace("mariadb", "mysql");
		for (JdbcDialect dialect : values()) {
			if (name.contains(dialect.name().toLowerCase(Locale.ROOT))) {
				return dialect;
			}
		}
		throw new InvalidLockDefinitionException("The database '" + product + "'",
				"locks and fencing tokens are supported on PostgreSQL, MySQL, MariaDB and H2 only",
				"Use one of these, another backend, or a FencingGuard bean of your own. "
						+ "docs/jdbc.md describes how to add a database");
	}

	/** Return a statement with an expression for the clock in place of {@code {now}}. */
	String withClock(String sql) {
		return sql.replace("{now}", this.now);
	}

	/**
	 * Return the statement that acquires a lock. Its result is a row that contains
	 * whether the lock was granted, the token, the holder's remaining time, and the
	 * owner. {@link RowWait#limit} completes it.
	 */
	String acquire() {
		return this.acquire;
	}

	/**
	 * Return a query for the settings that decide whether a crash loses committed data.
	 * Its result is empty if the database has no such settings.
	 */
	String durabilitySettings() {
		return switch (this) {
			case POSTGRESQL -> "SELECT 'fsync ' || current_setting('fsync') "
					+ "|| ', synchronous_commit ' || current_setting('synchronous_commit')";
			case MYSQL -> "SELECT CONCAT('innodb_flush_log_at_trx_commit ', @@GLOBAL.innodb_flush_log_at_trx_commit)";
			case H2 -> "SELECT ''";
		};
	}

	/** Return the statements that set them to safe values. */
	String durabilityRemedy() {
		return switch (this) {
			case POSTGRESQL ->
				"ALTER SYSTEM SET fsync = on; ALTER SYSTEM SET synchronous_commit = on; " + "SELECT pg_reload_conf()";
			case MYSQL -> "SET GLOBAL innodb_flush_log_at_trx_commit = 1";
			case H2 -> "";
		};
	}

	/**
	 * Return a query for the names and values of the timeouts after which the database
	 * ends a transaction whose client does nothing. MySQL and H2 have none.
	 */
	String idleTimeout() {
		return switch (this) {
			case POSTGRESQL ->
				"SELECT name, setting FROM pg_settings WHERE name = 'idle_in_transaction_session_timeout'";
			case MYSQL ->
				"SHOW VARIABLES WHERE Variable_name IN ('idle_transaction_timeout', 'idle_write_transaction_timeout')";
			case H2 -> "SELECT '', '' WHERE FALSE";
		};
	}

	/** Return the statement that sets such a timeout. */
	String idleTimeoutRemedy() {
		return switch (this) {
			case POSTGRESQL -> "ALTER SYSTEM SET idle_in_transaction_session_timeout = '60s'; SELECT pg_reload_conf()";
			case MYSQL -> "SET GLOBAL idle_write_transaction_timeout = 60";
			case H2 -> "";
		};
	}

	/**
	 * Return a name as a value of the key column. No collation can take two names for
	 * equal there.
	 */
	Object key(String name) {
		return (this == MYSQL) ? name.getBytes(StandardCharsets.UTF_8) : name;
	}

	/**
	 * Return the statement that creates a table, without its final semicolon.
	 * @param table {@code lock} or {@code fence}
	 */
	String createStatement(String table) {
		ClassPathResource script = new ClassPathResource(
				"schema-" + table + "-" + name().toLowerCase(Locale.ROOT) + ".sql", JdbcDialect.class);
		String sql = ThrowingSupplier.of(() -> script.getContentAsString(StandardCharsets.UTF_8)).get();
		return sql.replace(";", "").strip();
	}

}
