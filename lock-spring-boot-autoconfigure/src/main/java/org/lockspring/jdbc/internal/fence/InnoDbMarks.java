package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.lockspring.internal.report.Report;
import org.lockspring.jdbc.internal.DriverSessions;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.jdbc.internal.RowBlockedException;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.internal.FenceClaim;

import org.springframework.dao.QueryTimeoutException;

/**
 * Marks as uncommitted rows of {@code lock_fence}, which {@code READ UNCOMMITTED} shows
 * without a privilege. A row is named {@code #open:connection:slot}, so that each
 * connection reuses its own. Its owner consists of the key's digest and the two ids. Once
 * committed, it means nothing. A gate is a user-level lock.
 */
public final class InnoDbMarks implements MarkStatements {

	public static final String PREFIX = "#open:";

	private static final int KILL_DENIED = 1095;

	private static final String INSERT = "INSERT INTO lock_fence (resource, token, owner, namespace, updated_at) VALUES ";

	private static final String NAME = "CONCAT(:prefix, CONNECTION_ID(), :slot)";

	private static final String BORROW = INSERT + "(" + NAME + ", :token, :mark, :namespace, {time})"
			+ " ON DUPLICATE KEY UPDATE token = :token, owner = :mark, updated_at = {time}";

	private static final String TRY_FUNCTIONS = "SELECT IF(GET_LOCK('lockspring-gate-0', 0), "
			+ "RELEASE_LOCK('lockspring-gate-0'), 0), CONNECTION_ID()";

	private static final String FIND = """
			SELECT resource, owner, token, CAST(updated_at AS CHAR), CASE WHEN updated_at < {time_ago} THEN 1 ELSE 0 END,
				FLOOR(UNIX_TIMESTAMP() - UNIX_TIMESTAMP(updated_at))
			FROM lock_fence WHERE resource >= :first AND resource < :end AND owner LIKE :pattern""";

	// Behind a proxy, the number could belong to another server, or to the proxy itself
	private static final String KILL = "KILL CONNECTION IF(IS_USED_LOCK(:gate) = CONNECTION_ID(), {session}, 0)";

	private final Duration claimTimeout;

	InnoDbMarks(Duration claimTimeout) {
		this.claimTimeout = claimTimeout;
	}

	/** ProxySQL answers the bare function itself, with the id of its own handshake. */
	@Override
	public Optional<Report> findProxy(JdbcSession session) {
		long server = session.query("SELECT 0 + CONNECTION_ID()").get(0).number(0);
		return (server == session.withConnection(DriverSessions::id)) ? Optional.empty()
				: Optional.of(TakeoverObstacles.PROXY);
	}

	@Override
	public boolean mayCauseFailover() {
		return false;
	}

	@Override
	public void tryFunctions(JdbcSession session) {
		// Beneath the pool first: HikariCP closes a connection after Percona's error 1105
		session.withConnection((connection) -> {
			try (Statement statement = OpenTransaction.unwrap(connection).createStatement()) {
				return statement.execute(TRY_FUNCTIONS);
			}
		});
		// A filter of the pool may refuse them too
		session.query(TRY_FUNCTIONS);
	}

	@Override
	public boolean tryClaim(FenceTable table, Mark mark, Consumer<FenceTable> claim) {
		FenceTable brief = table.withTimeout(GRACE);
		return completes(table.session(), () -> claim.accept(mark.terminable() ? brief.with(row(mark)) : brief));
	}

	@Override
	public boolean tryClaims(JointTable table, List<Mark> marks, Predicate<JointTable> claim) {
		JointTable marked = table.withMarks(
				marks.stream().filter(Mark::terminable).collect(Collectors.toMap(Mark::claim, InnoDbMarks::row)),
				GRACE);
		AtomicBoolean accepted = new AtomicBoolean();
		return completes(table.session(), () -> accepted.set(claim.test(marked))) && accepted.get();
	}

	private static ClaimAdditions row(Mark mark) {
		return ClaimAdditions.of(List.of(NAME), parameters(mark));
	}

	@Override
	public boolean borrow(JdbcSession session, Mark mark) {
		// A new row can wait for a gap lock of the transaction that it borrows from. That
		// one then exempts itself, which is the last resort, and has to outwait a backup
		Duration timeout = (mark.lender() == mark.transaction()) ? this.claimTimeout : GRACE;
		return completes(session, () -> session.withTimeout(timeout).update(BORROW, parameters(mark)));
	}

	@Override
	public boolean exempt(JdbcSession session, Mark mark) {
		return borrow(session, mark);
	}

	@Override
	public void liftExemption(JdbcSession session, Mark mark) {
		session.update(BORROW, parameters(new Mark(mark.claim(), false, mark.transaction(), Mark.NONE, mark.slot())));
	}

	/** Return {@code false} if statements time out, and their transaction goes on. */
	static boolean completes(JdbcSession session, Runnable statements) {
		try {
			statements.run();
			return true;
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			if (ex.getCause() instanceof SQLException cause
					&& session.dialect().hasRolledBack(session, SqlError.BLOCKED, cause.getErrorCode())) {
				throw ex;
			}
			return false;
		}
	}

	@Override
	public boolean passGate(JdbcSession session, int transaction) {
		try {
			return isTrue(session.query("SELECT IF(GET_LOCK(:gate, {seconds}), RELEASE_LOCK(:gate), 0)",
					gate(transaction, 0)));
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			return false;
		}
	}

	@Override
	public boolean terminatesAtOnce() {
		return false;
	}

	@Override
	public boolean spansSchemas() {
		return false;
	}

	/** A transaction cannot change its isolation level. */
	@Override
	public boolean searchesInTransaction() {
		return false;
	}

	@Override
	public List<Older> findOlder(JdbcSession session, FenceClaim claim) {
		Map<Integer, Older> newest = new LinkedHashMap<>();
		for (OpenMark mark : sinceStart(session, find(session, Mark.digest(claim) + " %"))) {
			newest.merge(mark.of().transaction(), mark.of(),
					BinaryOperator.maxBy(Comparator.comparingLong(Older::token)));
		}
		return newest.values().stream().filter((found) -> found.token() < claim.token().value()).toList();
	}

	/**
	 * A restarted server rolls back in the background, and MariaDB meanwhile gives the
	 * ids in those marks to new connections.
	 */
	private static List<OpenMark> sinceStart(JdbcSession session, List<OpenMark> marks) {
		if (marks.isEmpty()) {
			return marks;
		}
		long uptime = Long.parseLong(session.query("SHOW GLOBAL STATUS LIKE 'Uptime'").get(0).text(1));
		// Both are whole seconds, and the uptime has been read later
		return marks.stream().filter((mark) -> mark.age() + 1 < uptime).toList();
	}

	@Override
	public boolean terminate(JdbcSession session, Older older) {
		Map<String, ?> gate = gate(older.transaction(), older.session());
		try {
			if (!isTrue(session.query("SELECT GET_LOCK(:gate, 0)", gate))) {
				return false;
			}
			List<OpenMark> marks = find(session, "% " + older.transaction() + "%");
			if (marks.stream().noneMatch((mark) -> mark.of().equals(older))
					|| marks.stream().anyMatch((mark) -> mark.lender() == older.transaction())) {
				return false;
			}
			session.query(KILL, gate);
			return true;
		}
		finally {
			session.query("SELECT RELEASE_LOCK(:gate)", gate);
		}
	}

	/** Return the uncommitted marks, and those that were committed during this call. */
	private static List<OpenMark> find(JdbcSession session, String pattern) {
		Map<String, Object> parameters = SqlKey.range(PREFIX);
		parameters.putAll(Map.of("pattern", pattern, "seconds", GRACE.toSeconds()));
		Function<SqlRow, List<String>> version = (row) -> List.of(row.text(0), row.text(1), row.text(3));
		// In the other order, a mark that is replaced in between would seem open
		Set<List<String>> committed = session.queryAt(Connection.TRANSACTION_READ_COMMITTED, FIND, parameters)
			.stream()
			.map(version)
			.collect(Collectors.toSet());
		return session.queryAt(Connection.TRANSACTION_READ_UNCOMMITTED, FIND, parameters)
			.stream()
			.filter((row) -> !committed.contains(version.apply(row)))
			.flatMap(OpenMark::parse)
			.toList();
	}

	@Override
	public boolean isDenied(SQLException error) {
		return error.getErrorCode() == KILL_DENIED;
	}

	@Override
	public List<String> missingGrants(JdbcSession session) {
		return List.of();
	}

	@Override
	public String grantForOtherUsers(JdbcSession session) {
		String account = session.query("SELECT CURRENT_USER()").get(0).text(0).replace("`", "``");
		int at = account.lastIndexOf('@');
		return "GRANT %s ON *.* TO `%s`@`%s`".formatted(
				session.dialect().supports("MariaDB") ? "CONNECTION ADMIN" : "CONNECTION_ADMIN",
				account.substring(0, at), account.substring(at + 1));
	}

	private static Map<String, ?> parameters(Mark mark) {
		FenceClaim claim = mark.claim();
		return Map.of("prefix", PREFIX, "slot", ":" + mark.slot(), "token", claim.token().value(), "namespace",
				claim.namespace(), "mark",
				(mark.terminable() ? Mark.digest(claim) : "-") + " " + mark.transaction() + " " + mark.lender());
	}

	private static Map<String, ?> gate(int transaction, long session) {
		return Map.of("gate", "lockspring-gate-" + transaction, "session", session, "seconds", GRACE.toSeconds());
	}

	private static boolean isTrue(List<SqlRow> result) {
		return result.get(0).text(0).equals("1");
	}

	/**
	 * An uncommitted mark.
	 *
	 * @param age in seconds
	 */
	private record OpenMark(Older of, int lender, long age) {

		private static final Pattern FORMAT = Pattern.compile(PREFIX + "(\\d{1,18}):\\d+ \\S+ (\\d{1,9}) (\\d{1,9})");

		static Stream<OpenMark> parse(SqlRow row) {
			Matcher mark = FORMAT.matcher(row.text(0) + " " + row.text(1));
			return mark.matches()
					? Stream.of(
							new OpenMark(
									new Older(Long.parseLong(mark.group(1)), Integer.parseInt(mark.group(2)),
											row.number(2), row.number(4) == 0),
									Integer.parseInt(mark.group(3)), row.number(5)))
					: Stream.empty();
		}

	}

}
