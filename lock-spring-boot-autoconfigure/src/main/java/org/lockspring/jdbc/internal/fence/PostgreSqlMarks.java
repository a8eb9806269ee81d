package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.lockspring.internal.report.Report;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.internal.FenceClaim;

import org.springframework.dao.InvalidDataAccessResourceUsageException;

/**
 * Marks as transaction-level advisory locks, which every user sees in {@code pg_locks},
 * and which PgBouncer cannot pass to another client. None of them is ever waited for.
 * <p>
 * An exclusive lock stands for the row, so that a successor learns of the blockage
 * without a timeout, which would abort its transaction. Shared locks show the halves of
 * the token, and the transaction's id. The borrowers of a transaction share the lock of
 * its gate.
 * <p>
 * {@code FOR SHARE} locks no row here. It keeps a proxy from sending a query to a
 * replica.
 */
final class PostgreSqlMarks implements MarkStatements {

	// "LKID" and "LKGT" in ASCII
	private static final int ID = 0x4C4B4944;

	private static final int GATE = 0x4C4B4754;

	// Each tenant's schema may have its own locks
	private static final String TABLE = "CAST(CAST(CAST('lock_fence' AS REGCLASS) AS OID) AS INT)";

	private static final String SHOW = """
			CASE WHEN :terminable = 0 THEN TRUE ELSE pg_try_advisory_xact_lock_shared(int4xor(:high, %1$s), :upper)
				AND pg_try_advisory_xact_lock_shared(int4xor(:low, %1$s), :lower)
				AND pg_try_advisory_xact_lock_shared(%2$s, :id) END""".formatted(TABLE, ID);

	private static final String MARK = "CASE WHEN pg_try_advisory_xact_lock(int8xor(:row, %s)) THEN %s END"
		.formatted(TABLE, SHOW);

	private static final String CLAIM = """
			INSERT INTO lock_fence (resource, token, owner, namespace, updated_at)
			SELECT :resource, :token, :owner, :namespace, {time} WHERE %s
			ON CONFLICT (resource) DO UPDATE
			SET token = excluded.token, owner = excluded.owner, updated_at = CLOCK_TIMESTAMP()
			WHERE {fence_accepts}""".formatted(MARK);

	private static final String CLAIM_AND_CHECK = CLAIM + " AND (NOT ({may_scan}) OR NOT EXISTS "
			+ "(SELECT 1 FROM lock_fence AS other WHERE other.resource = :inner AND other.token > :token))";

	/** The parameters of a {@link #MARK}. */
	private static final List<String> COLUMNS = List.of("row", "high", "low", "terminable", "upper", "lower", "id");

	// Stops at the first key that is taken, and before any row is locked
	private static final String MARK_ALL = """
			NOT EXISTS (SELECT 1 FROM unnest(CAST(:row AS BIGINT[]), CAST(:high AS INT[]), CAST(:low AS INT[]),
				CAST(:terminable AS INT[]), CAST(:upper AS INT[]), CAST(:lower AS INT[]), CAST(:id AS INT[]))
				AS mark (m_row, m_high, m_low, m_terminable, m_upper, m_lower, m_id) WHERE (%s) IS NOT TRUE)"""
		.formatted(MARK.replace(":", "m_"));

	private static final String BORROW = "SELECT 1 WHERE pg_try_advisory_xact_lock_shared(%s, :other) AND %s FOR SHARE"
		.formatted(GATE, SHOW);

	// Only a lock of the session can be released before its transaction ends
	private static final String EXEMPT = "SELECT 1 WHERE pg_try_advisory_lock_shared(%s, :id) FOR SHARE"
		.formatted(GATE);

	private static final String LIFT = "SELECT 1 WHERE pg_advisory_unlock_shared(%s, :id) FOR SHARE".formatted(GATE);

	// Calling the functions for a session's locks would make some proxies pin it
	private static final String TRY_FUNCTIONS = """
			SELECT pg_try_advisory_xact_lock(CAST(:id AS BIGINT)), pg_try_advisory_xact_lock(%1$s, :id),
				pg_try_advisory_xact_lock_shared(%1$s, :id)
			WHERE has_function_privilege('pg_try_advisory_lock_shared(int, int)', 'EXECUTE')
				AND has_function_privilege('pg_advisory_unlock_shared(int, int)', 'EXECUTE') FOR SHARE"""
		.formatted(GATE);

	private static final String MARKS = """
			SELECT pid, CAST(classid AS INT) AS kind, CAST(objid AS BIGINT) AS content FROM pg_locks
			WHERE locktype = 'advisory' AND objsubid = 2 AND mode = 'ShareLock' AND granted AND pid <> pg_backend_pid()
				AND database = (SELECT oid FROM pg_database WHERE datname = current_database())""";

	// A transaction with two tokens of one key counts as at least the newer one
	private static final String FIND = """
			WITH marks AS (%s)
			SELECT id.pid, id.content, MAX(high.content * 4294967296 + low.content)
			FROM marks AS id JOIN marks AS high ON high.pid = id.pid JOIN marks AS low ON low.pid = id.pid
			WHERE id.kind = %s AND high.kind = int4xor(:high, %3$s) AND low.kind = int4xor(:low, %3$s)
			GROUP BY id.pid, id.content""".formatted(MARKS, ID, TABLE);

	// One statement, so that no pause of the client lies between the check and the signal
	private static final String TERMINATE = """
			SELECT CASE WHEN pg_try_advisory_xact_lock(%s, :id) THEN CAST(pg_terminate_backend(pid) AS INT) ELSE 0 END
			FROM (%s) AS marks WHERE pid = :session AND kind = %s AND content = :id""".formatted(GATE, MARKS, ID);

	private static final String MISSING_GRANTS = """
			SELECT format('GRANT EXECUTE ON FUNCTION %s TO %I', CAST(oid AS REGPROCEDURE), current_user) FROM pg_proc
			WHERE proname IN ('pg_terminate_backend', 'pg_lock_status') AND NOT has_function_privilege(oid, 'EXECUTE')
			UNION ALL
			SELECT format('GRANT SELECT ON %s TO %I', name, current_user)
			FROM (VALUES ('pg_locks'), ('pg_database')) AS needed (name) WHERE NOT has_table_privilege(name, 'SELECT')""";

	@Override
	public void tryFunctions(JdbcSession session) {
		// No transaction has a negative id
		int id = ThreadLocalRandom.current().nextInt(Integer.MIN_VALUE, 0);
		if (queryWithoutAbort(session, TRY_FUNCTIONS, Map.of("id", id)).isEmpty()) {
			throw new InvalidDataAccessResourceUsageException(
					"permission denied for function pg_try_advisory_lock_shared or pg_advisory_unlock_shared");
		}
	}

	@Override
	public boolean tryClaim(FenceTable table, Mark mark, Consumer<FenceTable> claim) {
		Map<String, ?> parameters = parameters(mark);
		if (table.since().isEmpty() && table.with(parameters).upsert(CLAIM, mark.claim())) {
			return true;
		}
		if (table.session().query("SELECT 1 WHERE " + MARK + " FOR SHARE", parameters).isEmpty()) {
			return false;
		}
		claim.accept(table); // looks for older writes, or explains a refusal
		return true;
	}

	@Override
	public boolean tryClaims(JointTable table, List<Mark> marks, Predicate<JointTable> claim) {
		List<Map<String, ?>> rows = marks.stream().<Map<String, ?>>map(PostgreSqlMarks::parameters).toList();
		Map<String, long[]> arrays = new HashMap<>();
		for (String column : COLUMNS) {
			arrays.put(column,
					rows.stream()
						.mapToLong((row) -> ((Number) Objects.requireNonNull(row.get(column))).longValue())
						.toArray());
		}
		return claim.test(table.onlyIf(MARK_ALL, arrays));
	}

	@Override
	public boolean claimAndCheck(FenceTable table, Mark mark) {
		return table.with(parameters(mark)).claimAndCheck(CLAIM_AND_CHECK, mark.claim());
	}

	@Override
	public boolean borrow(JdbcSession session, Mark mark) {
		return !session.query(BORROW, parameters(mark)).isEmpty();
	}

	@Override
	public boolean exempt(JdbcSession session, Mark mark) {
		return !session.query(EXEMPT, parameters(mark)).isEmpty();
	}

	@Override
	public void liftExemption(JdbcSession session, Mark mark) {
		session.query(LIFT, parameters(mark));
	}

	@Override
	public boolean passGate(JdbcSession session, int transaction) {
		return true;
	}

	@Override
	public boolean terminatesAtOnce() {
		return true;
	}

	@Override
	public boolean spansSchemas() {
		return true;
	}

	@Override
	public boolean searchesInTransaction() {
		return true;
	}

	@Override
	public List<Older> findOlder(JdbcSession session, FenceClaim claim) {
		return queryWithoutAbort(session, FIND, parameters(Mark.blank(claim))).stream()
			.map((row) -> new Older(row.number(0), (int) row.number(1), row.number(2), false))
			.filter((found) -> found.token() < claim.token().value())
			.toList();
	}

	@Override
	public Optional<Report> findProxy(JdbcSession session) {
		// Beneath the pool, whose filters would log the expected error
		return session.withConnection((connection) -> Pgpool.serves(OpenTransaction.unwrap(connection)))
				? Optional.of(TakeoverObstacles.PGPOOL) : Optional.empty();
	}

	@Override
	public boolean mayCauseFailover() {
		return true;
	}

	@Override
	public boolean terminate(JdbcSession session, Older older) {
		return queryWithoutAbort(session, TERMINATE, Map.of("session", older.session(), "id", older.transaction()))
			.stream()
			.anyMatch((row) -> row.number(0) == 1);
	}

	private static List<SqlRow> queryWithoutAbort(JdbcSession session, String sql, Map<String, ?> parameters) {
		return session.withConnection(Connection::getAutoCommit) ? session.query(sql, parameters)
				: session.withSavepoint(() -> session.query(sql, parameters));
	}

	@Override
	public boolean isDenied(SQLException error) {
		return "42501".equals(error.getSQLState());
	}

	@Override
	public List<String> missingGrants(JdbcSession session) {
		return session.query(MISSING_GRANTS).stream().map((row) -> row.text(0)).toList();
	}

	@Override
	public String grantForOtherUsers(JdbcSession session) {
		return "GRANT pg_signal_backend TO " + session.query("SELECT quote_ident(current_user)").get(0).text(0);
	}

	private static Map<String, ?> parameters(Mark mark) {
		String key = Mark.digest(mark.claim());
		long token = mark.claim().token().value();
		return Map.of("row", HexFormat.fromHexDigitsToLong(key, 0, 16), "high", HexFormat.fromHexDigits(key, 16, 24),
				"low", HexFormat.fromHexDigits(key, 24, 32), "terminable", mark.terminable() ? 1 : 0, "upper",
				(int) (token >>> Integer.SIZE), "lower", (int) token, "id", mark.transaction(), "other", mark.lender());
	}

}
