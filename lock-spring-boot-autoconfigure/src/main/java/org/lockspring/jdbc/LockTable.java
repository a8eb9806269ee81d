package org.lockspring.jdbc;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.BorrowedThread;
import org.lockspring.internal.jdbc.Routing;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.OldRows;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;

import org.springframework.dao.DataAccessException;

/**
 * The table {@code lock_entry} of one database. It has a row for each lock, which expires
 * at {@code expires_at}. The row of a released lock remains and keeps its token.
 */
final class LockTable {

	// Without the plain comparison, a database may scan the table and lock all rows
	private static final String ROW = " WHERE name = :name AND name = {name}";

	private static final String INSERT = "INSERT INTO lock_entry (name, owner, token, expires_at) "
			+ "VALUES ({name}, :owner, {now} + :tokens, {now} + :ttl)";

	// No assignment reads a column that another one changes. The database reports an
	// overflow of the token
	private static final String TAKE = "UPDATE lock_entry SET owner = :owner, expires_at = {now} + :ttl, "
			+ "token = token + :increment" + ROW
			+ " AND token = :token AND (expires_at <= {now} OR owner IN (:owner, :predecessor))";

	private static final String OWN_ROW = ROW + " AND owner = :owner AND token = :token AND expires_at > {now}";

	private static final String RENEW = "UPDATE lock_entry SET expires_at = {now} + :ttl" + OWN_ROW;

	private static final String RELEASE = "UPDATE lock_entry SET expires_at = 0" + OWN_ROW;

	// An operator may release the row of an instance that has seen a wider column
	private static final String ABANDON = "UPDATE lock_entry SET expires_at = 0" + ROW
			+ " AND owner IN (:owner, :text) AND expires_at > {now}";

	private static final String RAISE = "UPDATE lock_entry SET token = :token" + ROW + " AND token < :token";

	private static final String FIND = "SELECT owner, token, expires_at, {now} FROM lock_entry WHERE name = :name";

	// The names are in the order of the primary key
	private static final String FIND_ALL = "SELECT name, owner, token, expires_at - {now} FROM lock_entry "
			+ "WHERE name >= :first AND name < :end AND expires_at > {now} ORDER BY name {limit}";

	private static final Answer NO_ROW = new Answer(false, 0, 0, "");

	private final DataSource target;

	private final Reporter reporter;

	private final AutoCommitDataSource database;

	private final EntryPath direct;

	/** {@code null} if all threads are known to get the same database. */
	private final @Nullable EntryPaths paths;

	private final OwnerColumn owners = new OwnerColumn("lock_entry");

	private final OldRows oldRows = oldRows();

	private final BlockedRequests blocked;

	/** {@code null} if the database has not answered yet. */
	private volatile @Nullable SqlDatabase known;

	/**
	 * Create an instance.
	 * @param target the application's data source
	 * @param connections the data source of the library's statements, for the same
	 * database
	 */
	LockTable(DataSource target, DataSource connections, Duration timeout, LockTables tables, Reporter reporter) {
		this.target = target;
		this.reporter = reporter;
		this.database = new AutoCommitDataSource(connections, timeout, tables);
		this.direct = new EntryPath(this.database, "");
		this.paths = Routing.isPossible(target) ? new EntryPaths(target, this.direct, timeout) : null;
		this.blocked = new BlockedRequests(timeout);
	}

	/**
	 * Acquire a lock for the owner of an attempt, or take it over from a predecessor.
	 * @param transferable whether the next caller uses the same database
	 * @throws LockUnavailableException if the lock may have been acquired
	 */
	Acquisition acquire(LockAttempt attempt, String predecessor, boolean transferable) {
		this.oldRows.use(attempt.name());
		boolean reusable = transferable && this.paths == null;
		AtomicBoolean tried = new AtomicBoolean();
		Acquisition result;
		try {
			result = this.blocked.await(() -> tryOnce(this.direct, (session) -> attempt.shared()
					? share(session, attempt, reusable, tried.getAndSet(true))
					: result(acquire(session, attempt, predecessor), attempt, tokens(session, attempt), reusable)));
		}
		catch (DataAccessException ex) {
			LockUnavailableException failure = translate(ex,
					"Lock " + attempt.description() + " could not be acquired");
			// A reader's earlier statements may have succeeded
			if (LockFailure.isAnswered(ex) && !attempt.shared()) {
				return new Acquisition.Refused(failure);
			}
			throw failure;
		}
		return (result instanceof Acquisition.Granted && this.paths != null) ? verify(this.paths, attempt, result)
				: result;
	}

	/** Return what identifies the table that an attempt has reached, if that is known. */
	@Nullable Object place(LockAttempt attempt) {
		return (this.paths != null) ? this.paths.location(attempt) : this.target;
	}

	/** The statement of another dialect may always issue one token. */
	private static int tokens(JdbcSession session, LockAttempt attempt) {
		String acquire = session.dialect().text(SqlText.ENTRY_ACQUIRE);
		return (acquire.isEmpty() || acquire.contains(":tokens")) ? attempt.tokens() : 1;
	}

	private Acquisition result(Answer answer, LockAttempt attempt, int tokens, boolean transferable) {
		return answer.granted ? new Acquisition.Granted(new Entry(this, attempt, answer.token, tokens, transferable))
				: (answer.left > 0) ? new Acquisition.Busy(Duration.ofNanos(answer.left * 1000), answer.owner)
						: new Acquisition.Busy(null, null);
	}

	private Acquisition share(JdbcSession session, LockAttempt attempt, boolean transferable, boolean repeated) {
		prepare(session, attempt);
		ReaderRows rows = rows(session, attempt, this.direct);
		Acquisition result = rows
			.acquire(
					(group) -> acquire(session,
							new LockAttempt(attempt.name(), group, attempt.mode(), attempt.ttl(),
									attempt.description()),
							group).granted,
					(group) -> new Acquisition.Granted(new SharedRow(this, attempt, group, transferable)));
		if (repeated && result instanceof Acquisition.Busy) {
			// The earlier try may have written the reader's row
			rows.release();
		}
		return result;
	}

	LockEntry reserve(LockAttempt attempt) {
		return call("Lock " + attempt.description() + " could not be reserved", (session) -> {
			prepare(session, attempt);
			rows(session, attempt, this.direct).write();
			return new SharedRow(this, attempt, "", false);
		});
	}

	CompletionStage<Ownership> update(LockAttempt attempt, String operation,
			Function<ReaderRows, Ownership> statements) {
		EntryPath path = pathOf(attempt);
		return onOwnDatabase(attempt, () -> send(path, "Lock " + attempt.description() + " could not be " + operation,
				(session) -> statements.apply(rows(session, attempt, path))));
	}

	private ReaderRows rows(JdbcSession session, LockAttempt attempt, EntryPath path) {
		return new ReaderRows(session, attempt, this.owners.fit(session, attempt.owner()), path,
				(sql) -> limitWait(session, sql));
	}

	private Acquisition verify(EntryPaths paths, LockAttempt attempt, Acquisition granted) {
		if (paths.isReachable(attempt,
				(path) -> tryOnce(path, (session) -> find(path, session, row(session, attempt))).granted)) {
			return granted;
		}
		Report report = paths.unreachable(attempt);
		// Such a caller can still have its lock in the default database
		boolean borrowed = BorrowedThread.current() != null;
		try {
			this.reporter.report(report, !borrowed && this.reporter.isFailing());
		}
		catch (InvalidLockDefinitionException ex) {
			// No other thread could release it
			abandon(attempt);
			throw ex;
		}
		if (!borrowed) {
			return granted;
		}
		abandon(attempt);
		return new Acquisition.Refused(
				new LockUnavailableException(report.statement() + ". " + report.remedy(), null, false));
	}

	private void prepare(JdbcSession session, LockAttempt attempt) {
		session.verifyServer();
		if (this.paths != null) {
			this.paths.locate(attempt, session);
		}
	}

	private Answer acquire(JdbcSession session, LockAttempt attempt, String predecessor) {
		prepare(session, attempt);
		Map<String, Object> row = row(session, attempt);
		row.put("ttl", micros(attempt.ttl()));
		row.put("tokens", (long) attempt.tokens());
		row.put("predecessor", this.owners.fit(session, predecessor));
		String acquire = session.dialect().text(SqlText.ENTRY_ACQUIRE);
		if (acquire.isEmpty()) {
			// A second try usually finds the rival that has won the first
			return readAndTake(session, row, attempt.tokens()).or(() -> readAndTake(session, row, attempt.tokens()))
				.orElse(NO_ROW);
		}
		return session.query(limitWait(session, acquire), row)
			.stream()
			.findFirst()
			.map((found) -> new Answer(found.number(0) == 1, found.number(1), found.number(2), found.text(3)))
			.orElseGet(() -> find(this.direct, session, row).refused());
	}

	/**
	 * Change the row unless its token has changed since it was read.
	 * @return empty if another request was faster
	 */
	private Optional<Answer> readAndTake(JdbcSession session, Map<String, Object> row, int tokens) {
		List<SqlRow> found = session.query(FIND, row);
		if (found.isEmpty()) {
			return session.insertUnlessPresent(limitWait(session, INSERT), row)
					? Optional.of(find(this.direct, session, row)) : Optional.empty();
		}
		Answer before = answer(found.get(0), row);
		boolean own = before.owner.equals(row.get("owner"));
		if (before.left > 0 && !own && !before.owner.equals(row.get("predecessor"))) {
			return Optional.of(before);
		}
		long increment = own ? 0 : Math.max(0, found.get(0).number(3) - before.token) + tokens;
		row.put("token", before.token);
		row.put("increment", increment);
		return (session.update(limitWait(session, TAKE), row) > 0)
				? Optional.of(new Answer(true, before.token + increment, 0, "")) : Optional.empty();
	}

	List<StoredLock> findAll(String prefix, int limit) {
		Map<String, Object> range = SqlKey.range(prefix);
		range.put("rows", Math.max(1, limit));
		return call("The holders of locks are not known", (session) -> session.query(FIND_ALL, range)).stream()
			.limit(limit)
			.map((row) -> new StoredLock(row.text(0), row.text(1), row.number(2),
					Duration.ofNanos(row.number(3) * 1000)))
			.toList();
	}

	private CompletionStage<Ownership> update(String sql, String operation, Entry entry, Duration ttl) {
		EntryPath path = pathOf(entry.attempt);
		return onOwnDatabase(entry.attempt, () -> update(path, sql, operation, entry, ttl));
	}

	private CompletionStage<Ownership> onOwnDatabase(LockAttempt attempt,
			Supplier<CompletionStage<Ownership>> request) {
		EntryPaths verified = this.paths;
		CompletionStage<Ownership> response = request.get();
		if (verified == null || verified.of(attempt) == null) {
			return response;
		}
		// This thread may have another tenant by now
		return response.thenCompose((found) -> (found == Ownership.HELD) ? response
				: response.thenComposeAsync((missed) -> request.get(), verified.withoutContext()));
	}

	private EntryPath pathOf(LockAttempt attempt) {
		return Objects.requireNonNullElse((this.paths != null) ? this.paths.of(attempt) : null, this.direct);
	}

	private CompletionStage<Ownership> update(EntryPath path, String sql, String operation, Entry entry, Duration ttl) {
		return send(path, "Lock " + entry.attempt.description() + " could not be " + operation, (session) -> {
			Map<String, Object> row = row(session, entry.attempt);
			row.put("token", entry.token);
			row.put("ttl", micros(ttl));
			if (session.update(path.qualify(limitWait(session, sql)), row) > 0) {
				return Ownership.HELD;
			}
			Answer found = find(path, session, row);
			if (found.left <= 0) {
				return Ownership.EXPIRED;
			}
			// A driver may not count a row that had the new value before
			return (found.granted && found.token == entry.token) ? Ownership.HELD : Ownership.TAKEN;
		});
	}

	/**
	 * Release a lock that an attempt may have acquired although its answer was lost.
	 * @return whether the attempt had acquired it
	 */
	CompletionStage<Boolean> abandon(LockAttempt attempt) {
		if (attempt.shared()) {
			return update(attempt, "released", ReaderRows::release).thenApply(Ownership.HELD::equals);
		}
		EntryPath path = pathOf(attempt);
		return send(path, "Lock " + attempt.description() + " could not be released", (session) -> {
			Map<String, Object> row = row(session, attempt);
			row.put("text", attempt.owner());
			return session.update(path.qualify(limitWait(session, ABANDON)), row) > 0;
		});
	}

	/** Raise the token of a lock that was acquired before. */
	CompletionStage<Integer> raise(String name, long token) {
		return send(this.direct, "The token of '" + name + "' could not be raised", (session) -> session
			.update(limitWait(session, RAISE), Map.of("name", new SqlKey(name), "token", token)));
	}

	/** Return the rows of locks that were neither acquired nor held for a time. */
	static OldRows oldRows() {
		// The token is the time of the acquisition
		return new OldRows("lock_entry", List.of("name"), "expires_at < {now} - {micros} AND token < {now} - {micros}");
	}

	static void deleteOld(AutoCommitDataSource database, OldRows rows, Duration retention) {
		database.deleteOld(rows, Map.of("micros", micros(retention)));
	}

	void deleteOld(Duration retention) {
		deleteOld(this.database, this.oldRows, retention);
	}

	void require() {
		call("Locks cannot be used", (session) -> session.require("SELECT token FROM lock_entry WHERE 1 = 0"));
	}

	AutoCommitDataSource database() {
		return this.database;
	}

	void close() {
		this.blocked.close();
	}

	private String limitWait(JdbcSession session, String sql) {
		return session.dialect().limitWait(sql, this.blocked.allowsWait());
	}

	/** As {@link #call}, but retries in the background while the row is locked. */
	private <T> CompletionStage<T> send(EntryPath path, String failure, Function<JdbcSession, T> statements) {
		return this.blocked.send(() -> tryOnce(path, statements), (ex) -> translate(ex, failure));
	}

	/**
	 * Run statements.
	 * @param failure the start of the message if the database does not execute them
	 */
	private <T> T call(String failure, Function<JdbcSession, T> statements) {
		try {
			return tryOnce(this.direct, statements);
		}
		catch (DataAccessException ex) {
			throw translate(ex, failure);
		}
	}

	private <T> T tryOnce(EntryPath path, Function<JdbcSession, T> statements) {
		return path.database().callUnlessBlocked((session) -> {
			this.known = session.database();
			return statements.apply(session);
		});
	}

	private LockUnavailableException translate(DataAccessException ex, String failure) {
		return LockFailure.translate(ex, failure, this.known);
	}

	private static Answer find(EntryPath path, JdbcSession session, Map<String, Object> row) {
		List<SqlRow> found = session.query(path.qualify(FIND), row);
		return found.isEmpty() ? NO_ROW : answer(found.get(0), row);
	}

	private static Answer answer(SqlRow found, Map<String, Object> row) {
		long left = found.number(2) - found.number(3);
		return new Answer(found.text(0).equals(row.get("owner")), found.number(1), left, found.text(0));
	}

	private Map<String, Object> row(JdbcSession session, LockAttempt attempt) {
		return new HashMap<>(Map.of("name", new SqlKey(attempt.shared() ? ReaderRows.name(attempt) : attempt.name()),
				"owner", this.owners.fit(session, attempt.owner())));
	}

	private static long micros(Duration duration) {
		return duration.toNanos() / 1000;
	}

	/**
	 * The state of a lock.
	 *
	 * @param granted whether the lock belongs to the owner that sent the request
	 * @param token the token, only known if it is granted
	 * @param left the holder's remaining time in microseconds, at most zero if unknown
	 * @param owner the owner of the row
	 */
	private record Answer(boolean granted, long token, long left, String owner) {

		/** A row of the same owner is no grant, unless this request has written it. */
		Answer refused() {
			return new Answer(false, this.token, this.left, this.owner);
		}

	}

	/**
	 * A row that this process has written. Every statement compares the owner and the
	 * token.
	 *
	 * @param token the token in the row, which is the last one of the entry
	 * @param isTransferable whether the next caller uses the same database
	 */
	record Entry(LockTable table, LockAttempt attempt, long token, int tokens,
			boolean isTransferable) implements LockEntry {

		@Override
		public @Nullable FencingToken fencingToken() {
			return (this.attempt.mode() == LockMode.CORRECTNESS)
					? new FencingToken(this.token - this.tokens + 1, this.attempt.owner()) : null;
		}

		@Override
		public CompletionStage<Ownership> renew(Duration ttl) {
			return this.table.update(RENEW, "extended", this, ttl);
		}

		@Override
		public CompletionStage<Ownership> release() {
			return this.table.update(RELEASE, "released", this, Duration.ZERO);
		}

	}

}
