package org.lockspring.jdbc;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import javax.sql.DataSource;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.namedparam.MapSqlParameterSource;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.support.GeneratedKeyHolder;

/**
 * Rows of the table {@code lock_entry} that the current transaction locks. The database
 * keeps a row locked until the transaction ends. Every holder changes the token, so that
 * a transaction with an older snapshot cannot lock the row.
 */
final class LockRows {

	// The setting applies to this statement alone
	private static final String POSTGRESQL = """
			WITH before AS (SELECT current_setting('lock_timeout') AS timeout)
			INSERT INTO lock_entry AS held (name, owner, token, expires_at)
			SELECT :name, '', {now} + 1, 0 FROM before
			WHERE set_config('lock_timeout', :millis, before.timeout IS NOT NULL) IS NOT NULL
			ON CONFLICT (name) DO UPDATE SET token = GREATEST(held.token + 1, {now} + 1)
			RETURNING token, set_config('lock_timeout', (SELECT timeout FROM before), TRUE)""";

	private static final String H2 = """
			SELECT token FROM FINAL TABLE (
				MERGE INTO lock_entry AS held USING (VALUES (CAST(:name AS VARCHAR), {now} + 1)) AS asked (name, token)
				ON held.name = asked.name
				WHEN MATCHED THEN UPDATE SET token = GREATEST(held.token + 1, asked.token)
				WHEN NOT MATCHED THEN INSERT (name, owner, token, expires_at) VALUES (asked.name, '', asked.token, 0)
			)""";

	private static final String MYSQL = """
			INSERT INTO lock_entry (name, owner, token, expires_at) VALUES (:name, '', LAST_INSERT_ID({now} + 1), 0)
			ON DUPLICATE KEY UPDATE token = LAST_INSERT_ID(GREATEST(token + 1, {now} + 1))""";

	private static final String FIND = "SELECT token FROM lock_entry WHERE name = :name";

	/** No other holder can begin and end in less time. */
	private static final Duration SHORTEST_WAIT = Duration.ofMillis(1);

	private final DataSource dataSource;

	private final NamedParameterJdbcTemplate jdbc;

	private final Map<Integer, NamedParameterJdbcTemplate> waiting = new ConcurrentHashMap<>();

	private final JdbcDialect dialect;

	private final boolean mariaDb;

	/** Create an instance. Connects to the database. */
	LockRows(DataSource dataSource) {
		this.dataSource = dataSource;
		this.jdbc = new NamedParameterJdbcTemplate(dataSource);
		JdbcTemplate template = this.jdbc.getJdbcTemplate();
		this.dialect = execute(template, JdbcDialect::of);
		this.mariaDb = execute(template, (connection) -> connection.getMetaData().getDatabaseProductName())
			.contains("MariaDB");
	}

	private static <T> T execute(JdbcTemplate template, ConnectionCallback<T> callback) {
		return Objects.requireNonNull(template.execute(callback));
	}

	/**
	 * Lock a row, and create it if there is none.
	 * @param wait how long to wait for another transaction that has locked the row
	 * @param hasRead whether this transaction may have read data
	 * @return a token that is larger than those of all earlier holders
	 * @throws org.springframework.dao.DataAccessException if another transaction has the
	 * lock, or if it has changed the row since this one has read data
	 */
	long lock(String name, Duration wait, boolean hasRead) {
		long start = System.nanoTime();
		long token = lockOnce(name, wait, hasRead);
		// MySQL and MariaDB read the clock before the wait. A holder that came later, but
		// was first, could have had a larger token and rolled it back. H2 has no other
		// time than that of the transaction's beginning
		boolean waited = System.nanoTime() - start > SHORTEST_WAIT.toNanos();
		return (waited && this.dialect == JdbcDialect.MYSQL) ? lockOnce(name, wait, false) : token;
	}

	private long lockOnce(String name, Duration wait, boolean hasRead) {
		MapSqlParameterSource row = new MapSqlParameterSource("name", this.dialect.key(name));
		return switch (this.dialect) {
			case POSTGRESQL -> {
				row.addValue("millis", String.valueOf(Math.max(1, wait.toMillis())));
				NamedParameterJdbcTemplate waiting = within(wait);
				yield hasRead ? lockOrContinue(waiting, row) : lock(waiting, POSTGRESQL, row);
			}
			case H2 -> {
				Integer before = this.jdbc.queryForObject("SELECT LOCK_TIMEOUT()", row, Integer.class);
				this.jdbc.getJdbcTemplate().execute("SET LOCK_TIMEOUT " + wait.toMillis());
				try {
					yield lock(this.jdbc, H2, row);
				}
				finally {
					this.jdbc.getJdbcTemplate().execute("SET LOCK_TIMEOUT " + before);
				}
			}
			case MYSQL -> lockInMySql(row, wait, hasRead);
		};
	}

	/**
	 * Return a template that gives a statement up after a time, in seconds. The lock
	 * timeout of PostgreSQL begins anew whenever the row passes to another holder.
	 */
	private NamedParameterJdbcTemplate within(Duration wait) {
		return this.waiting.computeIfAbsent(Math.max(1, seconds(wait)), (seconds) -> {
			JdbcTemplate template = new JdbcTemplate(this.dataSource);
			template.setQueryTimeout(seconds);
			return new NamedParameterJdbcTemplate(template);
		});
	}

	private static int seconds(Duration wait) {
		return BigDecimal.valueOf(wait.toMillis(), 3).setScale(0, RoundingMode.CEILING).intValue();
	}

	private long lock(NamedParameterJdbcTemplate waiting, String sql, MapSqlParameterSource row) {
		return Objects.requireNonNull(waiting.query(this.dialect.withClock(sql), row, (result) -> {
			result.next();
			return result.getLong(1);
		}));
	}

	/** Lock a row. An error would end the transaction if there were no savepoint. */
	private long lockOrContinue(NamedParameterJdbcTemplate waiting, MapSqlParameterSource row) {
		return execute(this.jdbc.getJdbcTemplate(), (connection) -> {
			Savepoint before = connection.setSavepoint();
			try {
				long token = lock(waiting, POSTGRESQL, row);
				connection.releaseSavepoint(before);
				return token;
			}
			catch (DataAccessException ex) {
				connection.rollback(before);
				throw ex;
			}
		});
	}

	private long lockInMySql(MapSqlParameterSource row, Duration wait, boolean hasRead) {
		String prefix = this.mariaDb ? "SET STATEMENT innodb_lock_wait_timeout=" + seconds(wait) + " FOR " : "";
		NamedParameterJdbcTemplate waiting = this.mariaDb ? this.jdbc : within(wait);
		if (hasRead && execute(this.jdbc.getJdbcTemplate(), MySqlSnapshot::mayExist)) {
			// This database lets a transaction change newer rows than those that it reads
			List<Long> snapshot = this.jdbc.queryForList(FIND, row, Long.class);
			if (!snapshot.equals(waiting.queryForList(prefix + FIND + " FOR UPDATE", row, Long.class))) {
				throw new CannotAcquireLockException("Another holder has changed data since the transaction read some. "
						+ "Acquire the lock before the transaction begins, or run the transaction again");
			}
		}
		GeneratedKeyHolder token = new GeneratedKeyHolder();
		waiting.update(prefix + this.dialect.withClock(MYSQL), row, token);
		return ((Number) token.getKeyList().get(0).values().iterator().next()).longValue();
	}

	/** Return whether the current transaction still has the lock. */
	boolean isLocked(String name, long token) {
		return this.jdbc.queryForList(FIND, new MapSqlParameterSource("name", this.dialect.key(name)), Long.class)
			.contains(token);
	}

	/**
	 * Return whether the database can undo a lock and let the transaction continue. After
	 * a deadlock, H2, MySQL, and MariaDB roll back the whole transaction, but accept
	 * further statements.
	 */
	boolean canLoseLocks() {
		return this.dialect != JdbcDialect.POSTGRESQL;
	}

	JdbcDialect dialect() {
		return this.dialect;
	}

	/**
	 * Check that the table exists.
	 * @throws org.lockspring.LockUnavailableException if it cannot be used
	 */
	void require() {
		try {
			this.jdbc.queryForList("SELECT token FROM lock_entry WHERE 1 = 0", Map.of());
		}
		catch (DataAccessException ex) {
			throw (ex.getCause() instanceof SQLException cause)
					? LockFailure.translate(cause, "Locks cannot be used", this.dialect) : ex;
		}
	}

}
