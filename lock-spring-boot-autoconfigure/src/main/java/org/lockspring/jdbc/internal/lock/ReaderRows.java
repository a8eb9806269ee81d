package org.lockspring.jdbc.internal.lock;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.lock.EntryRow.Answer;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;

/**
 * The statements for one reader or waiting writer, which has a row of its own in
 * {@code lock_entry}. Readers hold the lock's ordinary row as a group.
 * <p>
 * There is no transaction, whose row locks a paused process would keep. Instead, a reader
 * first writes its own row, and then prolongs the group's row and increments its token.
 * One that leaves shortens the group's row only if that token is the same as before it
 * read the other readers' rows. So the group never ends before one of its readers.
 */
final class ReaderRows {

	/** Each further try means that another process has made progress. */
	private static final int TRIES = 10;

	private static final String OWN = " WHERE name = :name AND name = {name}";

	private static final String INSERT = "INSERT INTO lock_entry (name, owner, token, expires_at) "
			+ "VALUES ({name}, :owner, 0, {now} + :ttl)";

	// The token also makes every driver count the row
	private static final String PROLONG = "UPDATE lock_entry SET token = token + 1, expires_at = "
			+ "CASE WHEN expires_at > {now} + :ttl THEN expires_at ELSE {now} + :ttl END" + OWN + " AND owner = :owner";

	private static final String VALID = " AND expires_at > {now}";

	private static final String SHORTEN = "UPDATE lock_entry SET expires_at = :last" + OWN
			+ " AND owner = :owner AND token = :token AND expires_at > :last";

	private static final String DELETE = "DELETE FROM lock_entry" + OWN;

	private static final String COLUMNS = "SELECT owner, token, expires_at, {now} FROM lock_entry";

	private static final String HOLDER = COLUMNS + " WHERE name = :name" + VALID;

	private static final String MEMBERS = " WHERE name >= :first AND name < :end";

	private static final String WRITERS = COLUMNS + MEMBERS + VALID;

	private static final String LAST_EXPIRY = "SELECT COALESCE(MAX(expires_at), 0) FROM lock_entry" + MEMBERS;

	private final JdbcSession session;

	private final LockAttempt attempt;

	private final String owner;

	private final EntryPath path;

	private final UnaryOperator<String> limitWait;

	private final Progress progress;

	/**
	 * Prepare the statements.
	 * @param owner the attempt's owner, as the table can store it
	 */
	ReaderRows(JdbcSession session, LockAttempt attempt, String owner, EntryPath path, UnaryOperator<String> limitWait,
			Progress progress) {
		this.progress = progress;
		this.session = session;
		this.attempt = attempt;
		this.owner = owner;
		this.path = path;
		this.limitWait = limitWait;
	}

	/** Return the name of the row of a reader, or of a waiting writer. */
	static String name(LockAttempt attempt) {
		return StoredNames.beside(attempt.name(), attempt.shared() ? "reader" : "writer") + id(attempt);
	}

	private static UUID id(LockAttempt attempt) {
		return UUID.nameUUIDFromBytes(attempt.owner().getBytes(StandardCharsets.UTF_8));
	}

	/**
	 * Join the readers, or become the first of them.
	 * @param take acquires the ordinary row for an owner if it is free
	 * @param granted creates the result for the owner of the group's row
	 */
	Acquisition acquire(Function<String, Answer> take, Function<String, Acquisition> granted) {
		SqlRow holder = holder();
		SqlRow obstacle = (holder != null && !isGroup(holder)) ? holder : reservation();
		return (obstacle != null) ? refuse(obstacle) : join(holder, take, granted);
	}

	/**
	 * As {@link #acquire}, but asks for the ordinary row as a writer does. Otherwise,
	 * busy writers would always take it between the reader's statements.
	 */
	Acquisition compete(Function<String, Answer> take, Function<String, Acquisition> granted) {
		if (this.progress.written || reservation() != null) {
			return acquire(take, granted);
		}
		Answer answer = take.apply(newGroup());
		if (!answer.granted()) {
			// Without a remaining time, the faster request may have been a reader's
			return (answer.left() > 0 && !LockBackend.isReaders(answer.owner())) ? answer.busy()
					: acquire(take, granted);
		}
		// The new group has no reader yet, so another one that leaves it may end it
		this.progress.written = true;
		return join(holder(), take, granted);
	}

	private Acquisition join(@Nullable SqlRow found, Function<String, Answer> take,
			Function<String, Acquisition> granted) {
		this.progress.written = true;
		write();
		SqlRow holder = found;
		for (int i = 0; i < TRIES && (holder == null || isGroup(holder)); i++) {
			String group = (holder == null) ? newGroup() : holder.text(0);
			if (holder == null ? take.apply(group).granted()
					: prolong(this.attempt.name(), group, this.attempt.ttl(), VALID)) {
				return granted.apply(group);
			}
			holder = holder();
		}
		return refuse(holder);
	}

	/** Taking the row again for the same owner could shorten it for other readers. */
	private static String newGroup() {
		return LockBackend.READERS + (UUID.randomUUID().getMostSignificantBits() >>> 1);
	}

	private @Nullable SqlRow reservation() {
		return members(WRITERS, "writer").stream().findFirst().orElse(null);
	}

	private Acquisition refuse(@Nullable SqlRow obstacle) {
		if (this.progress.written) {
			delete();
			shortenGroup(null);
		}
		return (obstacle == null || isGroup(obstacle)) ? new Acquisition.Busy(null, null) : new Acquisition.Busy(
				Duration.ofNanos((obstacle.number(2) - obstacle.number(3)) * 1000), obstacle.text(0));
	}

	/** Create or prolong the attempt's own row. */
	void write() {
		String name = name(this.attempt);
		if (!this.session.insertUnlessPresent(sql(INSERT), row(name, this.owner, this.attempt.ttl()))) {
			prolong(name, this.owner, this.attempt.ttl(), "");
		}
	}

	Ownership renew(String group, Duration ttl) {
		return (prolong(name(this.attempt), this.owner, ttl, VALID) && prolong(this.attempt.name(), group, ttl, VALID))
				? Ownership.HELD : loss(holder());
	}

	/**
	 * Delete the attempt's own row. A reader's group then ends with the last of the
	 * others.
	 */
	Ownership release() {
		if (!this.attempt.shared()) {
			return delete() ? Ownership.HELD : Ownership.EXPIRED;
		}
		SqlRow group = null;
		Ownership found = this.progress.found;
		if (found == null) {
			// After the deletion, another reader may end the group, and a writer may
			// follow
			group = holder();
			found = (delete() && isGroup(group)) ? Ownership.HELD : loss(group);
			this.progress.found = found;
		}
		shortenGroup(group);
		return found;
	}

	/** End the group with its last reader. A new group may have counted this one. */
	private void shortenGroup(@Nullable SqlRow known) {
		SqlRow group = isGroup(known) ? known : holder();
		for (int i = 0; i < TRIES && group != null && isGroup(group) && !shorten(group); i++) {
			group = holder();
		}
	}

	private boolean delete() {
		return this.session.update(sql(DELETE), Map.of("name", new SqlKey(name(this.attempt)))) > 0;
	}

	/** Return {@code false} if the group has changed since it was read. */
	private boolean shorten(SqlRow group) {
		long last = members(LAST_EXPIRY, "reader").get(0).number(0);
		return last >= group.number(2) || this.session.update(sql(SHORTEN), Map.of("name",
				new SqlKey(this.attempt.name()), "owner", group.text(0), "token", group.number(1), "last", last)) > 0;
	}

	private static boolean isGroup(@Nullable SqlRow holder) {
		return holder != null && LockBackend.isReaders(holder.text(0));
	}

	private static Ownership loss(@Nullable SqlRow holder) {
		return (holder == null || isGroup(holder)) ? Ownership.EXPIRED : Ownership.TAKEN;
	}

	private boolean prolong(String name, String owner, Duration ttl, String condition) {
		return this.session.update(sql(PROLONG + condition), row(name, owner, ttl)) > 0;
	}

	private @Nullable SqlRow holder() {
		return this.session.query(this.path.qualify(HOLDER), Map.of("name", new SqlKey(this.attempt.name())))
			.stream()
			.findFirst()
			.orElse(null);
	}

	private List<SqlRow> members(String query, String kind) {
		return this.session.query(this.path.qualify(query),
				SqlKey.range(StoredNames.beside(this.attempt.name(), kind)));
	}

	private String sql(String update) {
		return this.path.qualify(this.limitWait.apply(update));
	}

	private static Map<String, Object> row(String name, String owner, Duration ttl) {
		return Map.of("name", new SqlKey(name), "owner", owner, "ttl", ttl.toNanos() / 1000);
	}

	/**
	 * What the earlier tries of one request have committed. A request begins again after
	 * a blocked row or a serialization failure, possibly on another thread.
	 */
	static final class Progress {

		/** Whether the reader's own row, or a group that it has begun, may exist. */
		private volatile boolean written;

		/** The state of the reader when its row was deleted. */
		private volatile @Nullable Ownership found;

	}

}
