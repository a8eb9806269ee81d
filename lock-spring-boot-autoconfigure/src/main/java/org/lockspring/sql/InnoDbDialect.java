package org.lockspring.sql;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/**
 * The common part of MySQL and MariaDB. No statement depends on {@code sql_mode}, or
 * changes {@code LAST_INSERT_ID()}, which belongs to the application.
 * <p>
 * No wait in a transaction of the application ends with {@code innodb_lock_wait_timeout}:
 * that counts whole seconds, and rolls back the whole transaction if
 * {@code innodb_rollback_on_timeout} is on.
 */
abstract class InnoDbDialect extends SqlDialect {

	private static final int LOCK_WAIT_TIMEOUT = 1205;

	// The limit keeps the optimizer from merging the derived table, and so from waiting
	private static final String DELETE_UNLOCKED = """
			DELETE {table} FROM (SELECT {key} FROM {table} FORCE INDEX (PRIMARY)
				WHERE ({key}) IN {keys} {limit} FOR UPDATE SKIP LOCKED) AS unlocked
			STRAIGHT_JOIN {table} FORCE INDEX (PRIMARY) USING ({key}) WHERE {old}""";

	@Override
	public String text(SqlText text) {
		return switch (text) {
			case NOW -> "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";
			case CLOCK -> "SELECT {now}";
			case TIME_AGO -> "CURRENT_TIMESTAMP(6) - INTERVAL {seconds} SECOND";
			// A driver may not notice a USE statement
			case CURRENT_SCHEMA -> "SELECT COALESCE(DATABASE(), '')";
			case IS_REPLICA ->
				"SHOW VARIABLES WHERE Variable_name IN ('read_only', 'innodb_read_only') AND Value <> 'OFF'";
			// INNODB_TRX needs a privilege, and may be 100 ms old
			case WRITE_COUNTERS ->
				"SHOW SESSION STATUS WHERE Variable_name REGEXP '^Com_(insert|update|delete|replace|load|truncate)'";
			case LIMIT -> "LIMIT {rows}";
			// A duplicate key would take a shared lock, and two callers would deadlock
			case ROW_INSERT -> super.text(text) + " ON DUPLICATE KEY UPDATE name = name";
			// Overflows if a driver replays it after another holder's commit
			case ROW_UPDATE ->
				"UPDATE lock_entry SET token = :token + IF(token < :token, 0, 9223372036854775807) WHERE name = :name";
			case FENCE_INSERT -> super.text(text) + " ON DUPLICATE KEY UPDATE resource = resource";
			// MariaDB's driver would log a WARN for each call that finds the work done
			case RUN_INSERT -> super.text(text).replaceFirst("INSERT", "INSERT IGNORE");
			case RUN_SELECT -> super.text(text) + " LOCK IN SHARE MODE";
			// The optimizer could scan, and lock, all of a small table
			case RUN_SELECT_NEWEST -> "SELECT name, period, period_end, outcome, instance, started_at, millis "
					+ "FROM lock_run FORCE INDEX (PRIMARY) WHERE name = :name AND period > :first AND period < :before "
					+ "AND outcome <> :empty ORDER BY period DESC {limit} LOCK IN SHARE MODE";
			case FENCE_TRY_LOCK -> "{fence_select_newest} SKIP LOCKED";
			case DELETE_UNLOCKED -> DELETE_UNLOCKED;
			case FENCE_CLAIM -> "{fence_update}";
			case FALLS_BACK_TO_AUTO_COMMIT -> "SELECT 1 FROM DUAL WHERE @@autocommit";
			default -> super.text(text);
		};
	}

	@Override
	public Object parameter(Object value) {
		return (value instanceof SqlKey key) ? key.name().getBytes(StandardCharsets.UTF_8) : value;
	}

	@Override
	public boolean has(SqlTrait trait) {
		return trait == SqlTrait.LOCKS_GAPS || trait == SqlTrait.SNAPSHOT_AT_FIRST_READ;
	}

	@Override
	public SqlError classify(String state, int code) {
		return switch (code) {
			case LOCK_WAIT_TIMEOUT -> SqlError.BLOCKED;
			// A deadlock; the row has changed since the snapshot
			case 1213, 1020 -> SqlError.CONFLICT;
			case 1062 -> SqlError.DUPLICATE_KEY;
			// Connector/J reports the SQL state of a text that is too long
			case 1264, 1690 -> SqlError.OUT_OF_RANGE;
			// No such table; no such schema
			case 1146, 1049 -> SqlError.MISSING_TABLE;
			// On the schema, the table, a column
			case 1044, 1142, 1143 -> SqlError.DENIED;
			default -> super.classify(state, code);
		};
	}

	@Override
	public boolean hasRolledBack(SqlSession session, SqlError error, int code) {
		return (code == LOCK_WAIT_TIMEOUT) ? variable(session, "innodb_rollback_on_timeout").equals("ON")
				: super.hasRolledBack(session, error, code);
	}

	/** Return less than the smallest {@code innodb_lock_wait_timeout}. */
	@Override
	public Duration longestWait() {
		return Duration.ofMillis(500);
	}

	@Override
	public boolean refusesNewerRows(TransactionSession session) {
		return false;
	}

	@Override
	public SqlSetting.Finding inspect(SqlSetting setting, SqlSession session) {
		if (setting != SqlSetting.DURABILITY) {
			return super.inspect(setting, session);
		}
		String flush = variable(session, "innodb_flush_log_at_trx_commit");
		return new SqlSetting.Finding(!flush.equals("0") && !flush.equals("2"),
				"innodb_flush_log_at_trx_commit " + flush, "SET GLOBAL innodb_flush_log_at_trx_commit = 1");
	}

	/** MariaDB lists no granted locks, and MySQL only with its performance schema. */
	@Override
	OpenTransactions openTransactions() {
		return new OpenTransactions(
				"SELECT id, command, time, trx_started, host, db FROM information_schema.innodb_trx "
						+ "JOIN information_schema.processlist ON id = trx_mysql_thread_id "
						+ "WHERE trx_lock_structs > 0 ORDER BY command = 'Sleep' DESC, time DESC",
				"KILL <id>");
	}

	@Override
	List<Doubt> doubts(SqlSession session) {
		return Lookalike.doubts(session.query("SHOW VARIABLES WHERE Variable_name IN ('version', 'version_comment', "
				+ "'tidb_txn_mode', 'wsrep_on', 'group_replication_single_primary_mode')"));
	}

	/**
	 * Return the value of a system variable; empty if the server has no such variable.
	 */
	static String variable(SqlSession session, String name) {
		List<SqlRow> found = session.query("SHOW VARIABLES LIKE '" + name + "'");
		return found.isEmpty() ? "" : found.get(0).text(1);
	}

}
