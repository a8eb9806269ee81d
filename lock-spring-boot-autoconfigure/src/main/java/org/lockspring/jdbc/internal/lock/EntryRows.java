package org.lockspring.jdbc.internal.lock;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

import org.lockspring.backend.LockAttempt;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OwnerColumn;
import org.lockspring.jdbc.internal.lock.EntryRow.Answer;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.internal.BuiltInDialects;

/**
 * The statements for the rows of several locks in {@code lock_entry}.
 * <p>
 * One statement in auto-commit mode acquires them all. In an open transaction, a process
 * that stalls would keep the rows locked beyond their ttl. The statement locks its rows
 * in the order of its values, so it cannot deadlock with another one.
 */
final class EntryRows {

	private static final String COLUMNS = "name, owner, token, expires_at - {now}";

	private static final String POSTGRESQL = """
			INSERT INTO lock_entry AS held (name, owner, token, expires_at) VALUES {values}
			ON CONFLICT (name) DO UPDATE SET
				owner = excluded.owner,
				token = CASE WHEN held.owner = excluded.owner THEN held.token
					ELSE GREATEST(held.token + 1, excluded.token) END,
				expires_at = excluded.expires_at
			WHERE held.expires_at <= {now} OR held.owner = excluded.owner""";

	// The condition has the same value whether or not it sees the earlier assignments
	private static final String INNODB = """
			INSERT INTO lock_entry (name, owner, token, expires_at) VALUES {values}
			ON DUPLICATE KEY UPDATE
				token = CASE WHEN owner <> VALUES(owner) AND %1$s THEN GREATEST(token, {now}) + 1 ELSE token END,
				owner = CASE WHEN %1$s THEN VALUES(owner) ELSE owner END,
				expires_at = CASE WHEN %1$s THEN VALUES(expires_at) ELSE expires_at END"""
		.formatted("(owner = VALUES(owner) OR expires_at <= {now})");

	private static final String FIND = "SELECT " + COLUMNS + " FROM lock_entry WHERE name IN ({names})";

	private static final String FIND_UNLOCKED = "SELECT " + COLUMNS
			+ " FROM lock_entry FORCE INDEX (PRIMARY) WHERE name IN ({names}) FOR UPDATE NOWAIT";

	private final JdbcSession session;

	private final OwnerColumn owners;

	EntryRows(JdbcSession session, OwnerColumn owners) {
		this.session = session;
		this.owners = owners;
	}

	/** Return whether the database is PostgreSQL, MySQL 8, or MariaDB 10.5 or later. */
	boolean canAcquire() {
		return (isPostgreSql() || this.session.isInnoDb())
				&& (has(SqlText.ENTRY_ACQUIRE) || has(SqlText.ENTRY_RELEASE_ALL));
	}

	private boolean isPostgreSql() {
		return BuiltInDialects.isPostgreSql(this.session.dialect());
	}

	private boolean has(SqlText text) {
		return !this.session.dialect().text(text).isEmpty();
	}

	/**
	 * Acquire the rows that are free or have the same owner. The write is the last
	 * statement, so nothing has changed if the database answers with an error.
	 * @return the answers that are known without a further query, by name
	 */
	Map<String, Answer> acquire(List<LockAttempt> attempts, UnaryOperator<String> limitWait) {
		Map<String, Object> values = new HashMap<>();
		if (has(SqlText.ENTRY_ACQUIRE)) {
			String upsert = (isPostgreSql() ? POSTGRESQL : INNODB) + " RETURNING " + COLUMNS;
			return answers(attempts,
					this.session.query(limitWait.apply(withValues(upsert, "{name}", attempts, values)), values));
		}
		// MySQL can limit only the wait of a query. As a part of the write, that would
		// keep the gaps of new rows locked, and two callers would deadlock
		Map<String, Answer> busy = answers(attempts, select(FIND_UNLOCKED, names(attempts)));
		busy.values().removeIf((answer) -> answer.granted() || answer.left() <= 0);
		List<LockAttempt> free = attempts.stream().filter((attempt) -> !busy.containsKey(attempt.name())).toList();
		if (!free.isEmpty()) {
			this.session.update(withValues(INNODB, ":name", free, values), values);
		}
		return busy;
	}

	/** The first name has no number, because the dialect limits the wait through it. */
	private String withValues(String upsert, String firstName, List<LockAttempt> attempts, Map<String, Object> values) {
		StringJoiner rows = new StringJoiner(", ");
		for (int i = 0; i < attempts.size(); i++) {
			LockAttempt attempt = attempts.get(i);
			values.put((i == 0) ? "name" : "name" + i, new SqlKey(attempt.name()));
			values.put("owner" + i, this.owners.fit(this.session, attempt.owner()));
			values.put("ttl" + i, attempt.ttl().toNanos() / 1000);
			rows.add("(" + ((i == 0) ? firstName : ":name" + i) + ", :owner" + i + ", {now} + 1, {now} + :ttl" + i
					+ ")");
		}
		return upsert.replace("{values}", rows.toString());
	}

	/** Return the answers of the attempts that have a row, by name. */
	Map<String, Answer> find(List<LockAttempt> attempts) {
		return answers(attempts, select(FIND, names(attempts)));
	}

	/** Return those of the names that have a live entry. */
	Set<String> held(List<String> names) {
		return select(FIND + " AND expires_at > {now}", names).stream()
			.map((row) -> row.text(0))
			.collect(Collectors.toSet());
	}

	private static List<String> names(List<LockAttempt> attempts) {
		return attempts.stream().map(LockAttempt::name).toList();
	}

	private List<SqlRow> select(String query, List<String> names) {
		Map<String, Object> values = new HashMap<>();
		StringJoiner list = new StringJoiner(", ");
		for (int i = 0; i < names.size(); i++) {
			values.put("name" + i, new SqlKey(names.get(i)));
			list.add(":name" + i);
		}
		return this.session.query(query.replace("{names}", list.toString()), values);
	}

	private Map<String, Answer> answers(List<LockAttempt> attempts, List<SqlRow> rows) {
		Map<String, String> own = new HashMap<>();
		attempts.forEach((attempt) -> own.put(attempt.name(), this.owners.fit(this.session, attempt.owner())));
		Map<String, Answer> answers = new HashMap<>();
		for (SqlRow row : rows) {
			answers.put(row.text(0),
					new Answer(row.text(1).equals(own.get(row.text(0))), row.number(2), row.number(3), row.text(1)));
		}
		return answers;
	}

}
