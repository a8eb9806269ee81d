package org.lockspring.jdbc.internal.fence;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.DriverSessions;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.LostTransactions;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.SqlRow;

import org.springframework.dao.TransientDataAccessException;

/**
 * The statements with which a borrower looks at a witness and its session in one MySQL or
 * MariaDB database. None of them waits.
 */
final class InnoDbInspection {

	private static final Log logger = LogFactory.getLog(InnoDbInspection.class);

	private static final int LOCK_WAIT_TIMEOUT = 1205;

	private static final Duration REFUSAL_MEMORY = Duration.ofMinutes(1);

	private static final String SESSIONS = """
			SELECT id, command, state, db, CONNECTION_ID() FROM information_schema.processlist
			WHERE id IN (:owner, CONNECTION_ID())""";

	/** A statement in these states streams its result, and so is not rolling back. */
	private static final Set<String> STREAMING = Set.of("Sending to client", "Writing to net");

	// SKIP LOCKED cannot tell a locked row from none
	private static final String MYSQL = "SELECT 1 FROM lock_fence WHERE resource = :name FOR SHARE NOWAIT";

	private static final String SELECT = "SELECT 1 FROM lock_fence WHERE resource = %s LOCK IN SHARE MODE";

	// MariaDB's driver would log a WARN for each error
	private static final String MARIADB_QUIET = "BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR " + LOCK_WAIT_TIMEOUT
			+ " SELECT 0; SET STATEMENT innodb_lock_wait_timeout=0 FOR " + SELECT.formatted(WitnessRows.literal())
			+ "; END";

	private static final String MARIADB = SELECT.formatted(":name") + " NOWAIT";

	// With innodb_rollback_on_timeout, the error of the others would end the transaction
	private static final String MARIADB_BRIEF = "SET STATEMENT innodb_lock_wait_timeout=60, max_statement_time=0.1 FOR "
			+ SELECT.formatted(":name");

	private final String url;

	/** The statements that a filter, a proxy or an SQL mode has recently refused. */
	private final Map<String, ClaimDeadline> refused = new ConcurrentHashMap<>();

	/** The tests by URL, best first. A borrower may use another server. */
	private final Map<String, List<String>> tests = new ConcurrentHashMap<>();

	InnoDbInspection(String url) {
		this.url = url;
	}

	/** Look for the session of an owner, by the id that its driver knows. */
	Owner findOwner(JdbcSession session, long connection) {
		List<SqlRow> listed = this.url.equals(session.url())
				? attempt(SESSIONS, () -> session.query(SESSIONS, Map.of("owner", connection))).orElse(List.of())
				: List.of();
		// Behind a proxy, the drivers do not know the server's ids
		SqlRow own = find(listed, session.withConnection(DriverSessions::id));
		if (own == null || own.number(0) != own.number(4)) {
			return new Owner(Activity.HIDDEN, true);
		}
		SqlRow owner = find(listed, connection);
		if (owner == null) {
			return new Owner(Activity.UNLISTED, false);
		}
		Activity activity = owner.text(1).equals("Killed") ? Activity.KILLED
				: (owner.text(1).equals("Sleep") || STREAMING.contains(owner.text(2))) ? Activity.IDLE : Activity.BUSY;
		return new Owner(activity, !owner.text(3).equals(own.text(3)));
	}

	private static @Nullable SqlRow find(List<SqlRow> sessions, long id) {
		return sessions.stream().filter((row) -> row.number(0) == id).findFirst().orElse(null);
	}

	/**
	 * Try to lock a row.
	 * @param name from {@link WitnessRows#parameters}
	 */
	Row test(JdbcSession session, Map<String, ?> name) {
		for (String sql : tests(session)) {
			Optional<Row> found = attempt(sql, () -> test(session, sql, name));
			if (found.isPresent()) {
				return found.get();
			}
		}
		return Row.UNKNOWN;
	}

	private List<String> tests(JdbcSession session) {
		if (!session.dialect().supports("MariaDB")) {
			return List.of(MYSQL);
		}
		List<String> known = this.tests.get(session.url());
		if (known == null) {
			known = session.dialect().hasRolledBack(session, SqlError.BLOCKED, LOCK_WAIT_TIMEOUT)
					? List.of(MARIADB_BRIEF) : List.of(MARIADB_QUIET, MARIADB);
			this.tests.put(session.url(), known);
		}
		return known;
	}

	private static Row test(JdbcSession session, String sql, Map<String, ?> name) {
		return session.execute(sql, name, (statement) -> {
			try {
				// MySQL's driver refuses executeQuery() for BEGIN and SET STATEMENT
				statement.execute();
				try (ResultSet result = statement.getResultSet()) {
					return !result.next() ? Row.ABSENT : (result.getInt(1) == 0) ? Row.LOCKED : Row.FREE;
				}
			}
			catch (SQLException ex) {
				if (session.classify(ex) == SqlError.BLOCKED) {
					return Row.LOCKED;
				}
				throw ex;
			}
		});
	}

	private <T> Optional<T> attempt(String sql, Supplier<T> statement) {
		ClaimDeadline refusal = this.refused.get(sql);
		if (refusal != null && !refusal.hasPassed()) {
			return Optional.empty();
		}
		try {
			return Optional.of(statement.get());
		}
		catch (RuntimeException ex) {
			if (ex instanceof TransientDataAccessException || LostTransactions.isDisconnection(ex)) {
				throw ex;
			}
			logger.debug("The database refuses a statement that tests the claim of another transaction", ex);
			this.refused.put(sql, ClaimDeadline.after(REFUSAL_MEMORY));
			return Optional.empty();
		}
	}

	enum Row {

		LOCKED, FREE, ABSENT,

		/** The database refuses the test. */
		UNKNOWN

	}

	enum Activity {

		/** It is not rolling back. */
		IDLE,

		/** It runs a statement. */
		BUSY,

		/** Its connection has ended, and it is rolling back. */
		KILLED,

		/**
		 * It has ended, or belongs to another user. MySQL also omits a killed one for
		 * most of its rollback.
		 */
		UNLISTED,

		/** The borrower cannot tell which session is the owner's. */
		HIDDEN

	}

	/**
	 * The session of an owner.
	 *
	 * @param mayBeElsewhere whether it may use another table than the borrower
	 */
	record Owner(Activity activity, boolean mayBeElsewhere) {
	}

}
