package org.lockspring.sql;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Oracle Database 12c and later. It has never run on a server. */
final class OracleDialect extends SqlDialect {

	// The clock is read once for each statement
	private static final String NOW = """
			(((CAST(EXTRACT(DAY FROM ({time} - TIMESTAMP '1970-01-01 00:00:00')) AS NUMBER(19)) * 24
				+ EXTRACT(HOUR FROM {time})) * 60 + EXTRACT(MINUTE FROM {time})) * 60000000
				+ TRUNC(EXTRACT(SECOND FROM {time}) * 1000000))""";

	/** The column, but not the parameter. */
	private static final Pattern RESERVED = Pattern.compile("(?<!:)\\bresource\\b");

	@Override
	public boolean supports(String product) {
		return product.equalsIgnoreCase("Oracle");
	}

	@Override
	public String script(String table) {
		return script(table, "oracle");
	}

	@Override
	public String text(SqlText text) {
		return switch (text) {
			case NOW -> NOW;
			case CLOCK -> "SELECT {now} FROM dual";
			// Without a time zone, for which the driver would return a type of its own
			case TIME -> "SYS_EXTRACT_UTC(SYSTIMESTAMP)";
			case TIME_AGO -> "{time} - NUMTODSINTERVAL({seconds}, 'SECOND')";
			// It only explains a refusal. In auto-commit mode, the commit would end a
			// cursor FOR UPDATE before it is read
			case FENCE_SELECT_NEWEST -> "{fence_select}";
			default -> super.text(text);
		};
	}

	@Override
	public String adapt(String sql) {
		return RESERVED.matcher(sql).replaceAll("\"RESOURCE\"");
	}

	@Override
	public Object parameter(Object value) {
		return value.equals("") ? " " : super.parameter(value);
	}

	@Override
	public boolean has(SqlTrait trait) {
		return trait == SqlTrait.UNTESTED;
	}

	@Override
	public SqlError classify(String state, int code) {
		return switch (code) {
			// NOWAIT; WAIT
			case 54, 30006 -> SqlError.BLOCKED;
			// A deadlock; the row has changed since the snapshot
			case 60, 8177 -> SqlError.CONFLICT;
			case 1 -> SqlError.DUPLICATE_KEY;
			// The check of the token: NUMBER(19) has more room than a long
			case 2290 -> SqlError.OUT_OF_RANGE;
			// Also for a table on which the user has no privilege at all
			case 942 -> SqlError.MISSING_TABLE;
			// The second one since 23ai
			case 1031, 41900 -> SqlError.DENIED;
			default -> SqlError.OTHER;
		};
	}

	/** Even a deadlock rolls back only its statement. */
	@Override
	public boolean hasRolledBack(SqlSession session, SqlError error, int code) {
		return false;
	}

	@Override
	public List<SqlRow> lock(TransactionSession session, SqlText statement, RowLock row) {
		return (statement == SqlText.ROW_SELECT)
				? session.query(text(statement) + (row.waitTime().isZero() ? " NOWAIT" : " WAIT 1"), row.parameters())
				: super.lock(session, statement, row);
	}

	@Override
	List<Doubt> doubts(SqlSession session) {
		SqlRow found = session.query("""
				SELECT d.value, s.value FROM nls_database_parameters d, nls_session_parameters s
				WHERE d.parameter = 'NLS_CHARACTERSET' AND s.parameter = 'NLS_COMP'""").get(0);
		List<Doubt> doubts = new ArrayList<>();
		if (!found.text(0).contains("UTF")) {
			doubts.add(Doubt.keysCollide("ascii-keys", "its character set " + found.text(0) + " is not Unicode",
					"Use only ASCII in keys, or a database with AL32UTF8"));
		}
		if (!found.text(1).equalsIgnoreCase("BINARY")) {
			doubts.add(Doubt.keysCollide("nls-comp", "NLS_COMP is " + found.text(1),
					"Set spring.datasource.hikari.connection-init-sql=ALTER SESSION SET NLS_COMP=BINARY"));
		}
		return doubts;
	}

	/** WAIT counts whole seconds. */
	@Override
	public Duration longestWait() {
		return Duration.ofSeconds(1);
	}

}
