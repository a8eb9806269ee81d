package org.lockspring.jdbc.internal.lock;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;

import org.lockspring.LockMode;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.internal.RecentNames;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OwnerColumn;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;

/**
 * The statements for the row of one attempt in {@code lock_entry}. Each commits at once,
 * and each method can be repeated after a failure.
 */
final class EntryRow {

	/** The token of an entry whose row was written without being read. */
	private static final long UNKNOWN_TOKEN = -1;

	// Without the plain comparison, a database may scan the table and lock all rows
	private static final String ROW = " WHERE name = :name AND name = {name}";

	static final String RAISE = "UPDATE lock_entry SET token = :token" + ROW + " AND token < :token";

	private static final String INSERT = "INSERT INTO lock_entry (name, owner, token, expires_at) "
			+ "VALUES ({name}, :owner, {now} + :tokens, {now} + :ttl)";

	// No assignment reads a column that another one changes. The database reports an
	// overflow of the token
	private static final String SET_OWNER = "UPDATE lock_entry SET owner = :owner, expires_at = {now} + :ttl, ";

	private static final String TAKE = SET_OWNER + "token = token + :increment" + ROW
			+ " AND token = :token AND (expires_at <= {now} OR owner IN (:owner, :predecessor))";

	private static final String TAKE_UNREAD = SET_OWNER
			+ "token = CASE WHEN token > {now} THEN token ELSE {now} END + :tokens" + ROW + " AND expires_at <= {now}";

	private static final String OWN_ROW = ROW + " AND " + isOwn("") + " AND expires_at > {now}";

	private static final String RENEW = "UPDATE lock_entry SET expires_at = {now} + :ttl" + OWN_ROW;

	private static final String RELEASE = "UPDATE lock_entry SET expires_at = 0" + OWN_ROW;

	// An operator may release the row of an instance that has seen a wider column
	private static final String ABANDON = "UPDATE lock_entry SET expires_at = 0" + ROW
			+ " AND owner IN (:owner, :text) AND expires_at > {now}";

	private static final String FIND = "SELECT owner, token, expires_at, {now} FROM lock_entry WHERE name = :name";

	static final Answer NO_ROW = new Answer(false, 0, 0, "");

	private static final Answer GRANTED_UNREAD = new Answer(true, UNKNOWN_TOKEN, 0, "");

	private final JdbcSession session;

	private final LockAttempt attempt;

	private final String owner;

	private final EntryPath path;

	private final UnaryOperator<String> limitWait;

	private final Map<String, Object> parameters = new HashMap<>();

	/**
	 * Prepare the statements.
	 * @param owner the attempt's owner, as the table can store it
	 */
	EntryRow(JdbcSession session, LockAttempt attempt, String owner, EntryPath path, UnaryOperator<String> limitWait) {
		this.session = session;
		this.attempt = attempt;
		this.owner = owner;
		this.path = path;
		this.limitWait = limitWait;
		this.parameters.put("name", new SqlKey(attempt.shared() ? ReaderRows.name(attempt) : attempt.name()));
		this.parameters.put("owner", owner);
	}

	/**
	 * Acquire the row if it is free, or belongs to the same owner or to a predecessor.
	 * @param used the rows that are probably free
	 */
	Answer acquire(String predecessor, RecentNames used) {
		this.parameters.put("ttl", this.attempt.ttl().toNanos() / 1000);
		this.parameters.put("tokens", (long) this.attempt.tokens());
		this.parameters.put("predecessor", predecessor);
		String acquire = this.session.dialect().text(SqlText.ENTRY_ACQUIRE);
		if (!acquire.isEmpty()) {
			return this.session.query(sql(acquire), this.parameters)
				.stream()
				.findFirst()
				.map((found) -> new Answer(found.number(0) == 1, found.number(1), found.number(2), found.text(3)))
				.orElseGet(() -> find().refused());
		}
		// After a wrong guess, a caller that polls writes nothing. A second read usually
		// finds the rival that has overtaken the first
		Answer answer = (!needsToken() && used.remove(this.attempt.name()) && update(TAKE_UNREAD)) ? GRANTED_UNREAD
				: readAndTake(predecessor).or(() -> readAndTake(predecessor)).orElse(NO_ROW);
		if (answer.granted) {
			used.add(this.attempt.name());
		}
		return answer;
	}

	private boolean needsToken() {
		return this.attempt.mode() == LockMode.CORRECTNESS;
	}

	/**
	 * Change the row unless its token has changed since it was read.
	 * @return empty if another request was faster
	 */
	private Optional<Answer> readAndTake(String predecessor) {
		List<SqlRow> found = this.session.query(FIND, this.parameters);
		if (found.isEmpty()) {
			return this.session.insertUnlessPresent(sql(INSERT), this.parameters)
					? Optional.of(needsToken() ? find() : GRANTED_UNREAD) : Optional.empty();
		}
		Answer before = answer(found.get(0));
		if (before.left > 0 && !before.granted && !before.owner.equals(predecessor)) {
			return Optional.of(before);
		}
		long increment = before.granted ? 0
				: Math.max(0, found.get(0).number(3) - before.token) + this.attempt.tokens();
		this.parameters.put("token", before.token);
		this.parameters.put("increment", increment);
		return update(TAKE) ? Optional.of(new Answer(true, before.token + increment, 0, "")) : Optional.empty();
	}

	Ownership renew(long token, Duration ttl) {
		this.parameters.put("ttl", ttl.toNanos() / 1000);
		putToken(this.parameters, "", token);
		return update(RENEW) ? Ownership.HELD : ownership(token);
	}

	Ownership release(long token) {
		return tryRelease(token) ? Ownership.HELD : ownership(token);
	}

	boolean tryRelease(long token) {
		putToken(this.parameters, "", token);
		return update(RELEASE);
	}

	/** Find out why an update has not counted the row. */
	private Ownership ownership(long token) {
		Answer found = find();
		if (found.left <= 0) {
			return Ownership.EXPIRED;
		}
		// A driver may not count a row that had the new value before
		return (found.granted && (found.token == token || token == UNKNOWN_TOKEN)) ? Ownership.HELD : Ownership.TAKEN;
	}

	/** Release the row whatever its token is, and return whether it was held. */
	boolean abandon() {
		this.parameters.put("text", this.attempt.owner());
		return update(ABANDON);
	}

	/** Release all entries or none, and return which of the two has happened. */
	static boolean releaseAll(JdbcSession session, OwnerColumn owners, List<Written> entries) {
		Map<String, Object> values = new HashMap<>(Map.of("rows", entries.size()));
		StringJoiner names = new StringJoiner(", ");
		StringJoiner own = new StringJoiner(" OR ");
		for (int i = 0; i < entries.size(); i++) {
			Written entry = entries.get(i);
			String number = String.valueOf(i);
			values.put("name" + number, new SqlKey(entry.attempt().name()));
			values.put("owner" + number, owners.fit(session, entry.attempt().owner()));
			putToken(values, number, entry.token());
			names.add(":name" + number);
			own.add("name = :name" + number + " AND " + isOwn(number));
		}
		String release = session.dialect().text(SqlText.ENTRY_RELEASE_ALL);
		return session.update(release.replace("{names}", names.toString()).replace("{own}", "(" + own + ")"),
				values) > 0;
	}

	private static String isOwn(String number) {
		return "owner = :owner" + number + " AND token BETWEEN :least" + number + " AND :most" + number;
	}

	private static void putToken(Map<String, Object> values, String number, long token) {
		values.put("least" + number, token);
		values.put("most" + number, (token == UNKNOWN_TOKEN) ? Long.MAX_VALUE : token);
	}

	Answer find() {
		List<SqlRow> found = this.session.query(this.path.qualify(FIND), this.parameters);
		return found.isEmpty() ? NO_ROW : answer(found.get(0));
	}

	private Answer answer(SqlRow found) {
		return new Answer(found.text(0).equals(this.owner), found.number(1), found.number(2) - found.number(3),
				found.text(0));
	}

	private boolean update(String update) {
		return this.session.update(sql(update), this.parameters) > 0;
	}

	private String sql(String update) {
		return this.path.qualify(this.limitWait.apply(update));
	}

	/** The row of an attempt, with the token that its {@link Answer} had. */
	record Written(LockAttempt attempt, long token) {

	}

	/**
	 * The state of a lock.
	 *
	 * @param granted whether the lock belongs to the owner that sent the request
	 * @param token the token, at least if the lock is granted in CORRECTNESS
	 * @param left the holder's remaining time in microseconds, at most zero if unknown
	 * @param owner the owner of the row
	 */
	record Answer(boolean granted, long token, long left, String owner) {

		Acquisition busy() {
			return (this.left > 0) ? new Acquisition.Busy(Duration.ofNanos(this.left * 1000), this.owner)
					: new Acquisition.Busy(null, null);
		}

		/** A row of the same owner is no grant, unless this request has written it. */
		Answer refused() {
			return new Answer(false, this.token, this.left, this.owner);
		}

	}

}
