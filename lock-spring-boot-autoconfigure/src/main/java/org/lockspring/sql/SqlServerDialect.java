package org.lockspring.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Microsoft SQL Server 2016 and later. It has never run on a server. No statement uses
 * {@code SET LOCK_TIMEOUT}, which would stay on the session.
 */
final class SqlServerDialect extends SqlDialect {

	/** The state with which the driver reports its query timeout. */
	private static final String CANCELLED = "HY008";

	/** No key contains a control character. */
	private static final char LAST_SPACE = 0x1F;

	/** Bits of {@code @@OPTIONS}. */
	private static final int NOCOUNT = 512;

	private static final int XACT_ABORT = 16_384;

	/** No legacy code page has all of these characters. */
	private static final String UNICODE = "\u0101\u0905\u9501";

	@Override
	public boolean supports(String product) {
		return product.equalsIgnoreCase("Microsoft SQL Server");
	}

	@Override
	public String script(String table) {
		return script(table, "sqlserver");
	}

	@Override
	public String text(SqlText text) {
		return switch (text) {
			case NOW -> "DATEDIFF_BIG(MICROSECOND, '1970-01-01', {time})";
			case CLOCK -> "SELECT {now}";
			case TIME -> "SYSUTCDATETIME()";
			case TIME_AGO -> "DATEADD(SECOND, -{seconds}, {time})";
			case LIMIT -> "OFFSET 0 ROWS FETCH NEXT {rows} ROWS ONLY";
			// HOLDLOCK would also lock the gap in which a row is missing
			case ROW_SELECT -> "SELECT token, {now} FROM lock_entry WITH (UPDLOCK, ROWLOCK) WHERE name = :name";
			case FENCE_SELECT_NEWEST -> text(SqlText.FENCE_SELECT).replace("WHERE", "WITH (UPDLOCK, ROWLOCK) WHERE");
			// Without READ_COMMITTED_SNAPSHOT, a plain query waits for a running job
			case RUN_SELECT_NAME -> super.text(text).replace("WHERE", "WITH (READUNCOMMITTED) WHERE");
			default -> super.text(text);
		};
	}

	/** Every collation ignores trailing spaces. */
	@Override
	public Object parameter(Object value) {
		return (value instanceof SqlKey key && key.name().endsWith(" "))
				? key.name().substring(0, key.name().length() - 1) + LAST_SPACE : super.parameter(value);
	}

	@Override
	public boolean has(SqlTrait trait) {
		return trait == SqlTrait.UNTESTED;
	}

	@Override
	public SqlError classify(String state, int code) {
		return switch (code) {
			case 1222 -> SqlError.BLOCKED;
			// A deadlock; the row has changed since the snapshot
			case 1205, 3960 -> SqlError.CONFLICT;
			// In a constraint; in an index
			case 2627, 2601 -> SqlError.DUPLICATE_KEY;
			case 8115 -> SqlError.OUT_OF_RANGE;
			case 208 -> SqlError.MISSING_TABLE;
			// On the table; on a column
			case 229, 230 -> SqlError.DENIED;
			default -> state.equals(CANCELLED) ? SqlError.BLOCKED : SqlError.OTHER;
		};
	}

	/** With XACT_ABORT, a timeout rolls the transaction back too. */
	@Override
	public boolean hasRolledBack(SqlSession session, SqlError error, int code) {
		return error == SqlError.CONFLICT || session.query("SELECT @@TRANCOUNT").get(0).number(0) == 0;
	}

	@Override
	List<Doubt> doubts(SqlSession session) {
		SqlRow found = session.query("SELECT @@OPTIONS, CAST(:text AS NVARCHAR(10))", Map.of("text", UNICODE)).get(0);
		List<Doubt> doubts = new ArrayList<>();
		if ((found.number(0) & NOCOUNT) != 0) {
			doubts.add(new Doubt("nocount", "NOCOUNT is on, so the library mistakes its own writes for refused ones",
					"Add SET NOCOUNT OFF to spring.datasource.hikari.connection-init-sql"));
		}
		if ((found.number(0) & XACT_ABORT) != 0) {
			doubts.add(new Doubt("xact-abort",
					"XACT_ABORT is on, so a busy lock or an existing row rolls back the caller's transaction",
					"Add SET XACT_ABORT OFF to spring.datasource.hikari.connection-init-sql"));
		}
		if (!found.text(1).equals(UNICODE)) {
			doubts.add(Doubt.keysCollide("ascii-keys", "its driver does not send Unicode",
					"Use only ASCII in keys, or remove sendStringParametersAsUnicode=false from the URL"));
		}
		return doubts;
	}

	/** A hint cannot wait briefly. The library repeats the statement instead. */
	@Override
	public String limitWait(String sql, boolean brief) {
		return super.limitWait(sql, brief).replaceFirst("lock_entry", "lock_entry WITH (ROWLOCK, NOWAIT)");
	}

	@Override
	public List<SqlRow> lock(TransactionSession session, SqlText statement, RowLock row) {
		if (statement == SqlText.ROW_UPDATE) {
			return super.lock(session, statement, row);
		}
		if (!row.waitTime().isZero()) {
			return session.withTimeout(row.waitTime()).query(text(statement), row.parameters());
		}
		return session.query((statement == SqlText.ROW_SELECT) ? text(statement).replace("ROWLOCK", "ROWLOCK, NOWAIT")
				: limitWait(text(statement), false), row.parameters());
	}

}
