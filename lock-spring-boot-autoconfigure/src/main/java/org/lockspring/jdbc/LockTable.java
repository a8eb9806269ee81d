package org.lockspring.jdbc;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.fencing.FencingToken;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.core.namedparam.MapSqlParameterSource;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.support.GeneratedKeyHolder;

/**
 * The table {@code lock_entry} of one database. It has a row for each lock, which expires
 * at {@code expires_at}. The row of a released lock remains and keeps its token.
 */
final class LockTable {

	// Without the plain comparison, a database may scan the table and lock all rows
	private static final String ROW = " WHERE name = :name AND name = {name}";

	private static final String OWN_ROW = ROW + " AND owner = :owner AND token = :token AND expires_at > {now}";

	private static final String RENEW = "UPDATE lock_entry SET expires_at = {now} + :ttl" + OWN_ROW;

	private static final String RELEASE = "UPDATE lock_entry SET expires_at = 0" + OWN_ROW;

	// An operator may release the row of an instance that has seen a wider column
	private static final String ABANDON = "UPDATE lock_entry SET expires_at = 0" + ROW
			+ " AND owner IN (:owner, :text) AND expires_at > {now}";

	private static final String RAISE = "UPDATE lock_entry SET token = :token" + ROW + " AND token < :token";

	private static final String FIND = "SELECT owner = :owner, token, expires_at - {now}, owner FROM lock_entry "
			+ "WHERE name = :name";

	private static final RowMapper<Answer> ANSWER = (row, index) -> new Answer(row.getBoolean(1), row.getLong(2),
			row.getLong(3), row.getString(4));

	// The names are in the order of the primary key
	private static final String FIND_ALL = "SELECT name, owner, token, expires_at - {now} FROM lock_entry "
			+ "WHERE name >= :first AND name < :end AND expires_at > {now} ORDER BY name LIMIT :limit";

	// A token is a time after 2001, and no ttl is that long
	private static final long MIN_TOKEN = 1_000_000_000_000_000L;

	private final AutoCommitDataSource database;

	private final NamedParameterJdbcTemplate jdbc;

	private final int timeout;

	private final OwnerColumn owners = new OwnerColumn("lock_entry");

	private final BlockedRequests blocked;

	/** {@code null} if the database has not answered yet. */
	private volatile @Nullable JdbcDialect dialect;

	private volatile @Nullable RowWait rowWait;

	LockTable(DataSource dataSource, Duration timeout) {
		this.database = new AutoCommitDataSource(dataSource, timeout);
		this.jdbc = new NamedParameterJdbcTemplate(this.database);
		this.timeout = (int) Math.ceil(timeout.toNanos() / 1e9);
		this.blocked = new BlockedRequests(timeout);
	}

	/**
	 * Acquire a lock for the owner of an attempt, or take it over from a predecessor.
	 * @param transferable whether the next caller uses the same database
	 */
	Acquisition acquire(LockAttempt attempt, String predecessor, boolean transferable) {
		Answer answer = this.blocked.await(() -> tryAcquire(attempt, predecessor));
		return answer.granted ? new Acquisition.Granted(new Entry(this, attempt, answer.token, transferable))
				: (answer.left > 0) ? new Acquisition.Busy(Duration.ofNanos(answer.left * 1000), answer.owner)
						: new Acquisition.Busy(null, null);
	}

	private Answer tryAcquire(LockAttempt attempt, String predecessor) {
		return call("Lock " + attempt.description() + " could not be acquired", (dialect) -> {
			MapSqlParameterSource row = row(dialect, attempt).addValue("ttl", micros(attempt.ttl()))
				.addValue("predecessor", stored(predecessor));
			if (dialect == JdbcDialect.MYSQL) {
				GeneratedKeyHolder keys = new GeneratedKeyHolder();
				this.jdbc.update(limitWait(dialect.acquire()), row, keys);
				long key = keys.getKeyList().isEmpty() ? 0
						: ((Number) keys.getKeyList().get(0).values().iterator().next()).longValue();
				// A generated key cannot name the holder
				return (key >= MIN_TOKEN) ? new Answer(true, key, 0, "") : find(dialect, row);
			}
			List<Answer> answers = this.jdbc.query(limitWait(dialect.acquire()), row, ANSWER);
			return answers.isEmpty() ? find(dialect, row) : answers.get(0);
		});
	}

	List<StoredLock> findAll(String prefix, int limit) {
		int last = prefix.length() - 1;
		String end = prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
		return call("The holders of locks are not known",
				(dialect) -> this.jdbc.query(dialect.withClock(FIND_ALL),
						Map.of("first", dialect.key(prefix), "end", dialect.key(end), "limit", limit),
						(row, index) -> new StoredLock(new String(row.getBytes(1), StandardCharsets.UTF_8),
								row.getString(2), row.getLong(3), Duration.ofNanos(row.getLong(4) * 1000))));
	}

	private CompletionStage<Ownership> update(String sql, String operation, Entry entry, Duration ttl) {
		return send("Lock " + entry.attempt.description() + " could not be " + operation, (dialect) -> {
			MapSqlParameterSource row = row(dialect, entry.attempt).addValue("token", entry.token)
				.addValue("ttl", micros(ttl));
			if (this.jdbc.update(limitWait(dialect.withClock(sql)), row) > 0) {
				return Ownership.HELD;
			}
			Answer found = find(dialect, row);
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
		return send("Lock " + attempt.description() + " could not be released",
				(dialect) -> this.jdbc.update(limitWait(dialect.withClock(ABANDON)),
						row(dialect, attempt).addValue("text", attempt.owner())) > 0);
	}

	/** Raise the token of a lock that was acquired before. */
	CompletionStage<Integer> raise(String name, long token) {
		return send("The token of '" + name + "' could not be raised",
				(dialect) -> this.jdbc.update(limitWait(RAISE), Map.of("name", dialect.key(name), "token", token)));
	}

	/** Delete the rows of locks that were neither acquired nor held for a time. */
	static void deleteOld(AutoCommitDataSource database, Duration retention) {
		// The token is the time of the acquisition
		LockHousekeeping.delete(database, "lock_entry", List.of("name"),
				"expires_at < {now} - %1$d AND token < {now} - %1$d".formatted(micros(retention)));
	}

	void require() {
		call("Locks cannot be used",
				(dialect) -> this.jdbc.queryForList("SELECT token FROM lock_entry WHERE 1 = 0", Map.of()));
	}

	Assumption durability() {
		return DatabaseAssumptions.durability(this.database);
	}

	void deleteOld(Duration retention) {
		deleteOld(this.database, retention);
	}

	@Nullable DataSource dataSource() {
		return this.database.getTargetDataSource();
	}

	void close() {
		this.blocked.close();
	}

	/** Complete a statement that writes a row. Call it once there is a connection. */
	private String limitWait(String sql) {
		RowWait known = this.rowWait;
		if (known == null) {
			known = Objects
				.requireNonNull(this.jdbc.getJdbcTemplate().execute((ConnectionCallback<RowWait>) RowWait::of));
			this.rowWait = known;
		}
		return known.limit(sql, this.blocked.allowsWait());
	}

	/** As {@link #call}, but retries in the background while the row is locked. */
	private <T> CompletionStage<T> send(String failure, Function<JdbcDialect, T> statements) {
		return this.blocked.send(() -> call(failure, statements));
	}

	/**
	 * Run statements.
	 * @param failure the start of the message if the database does not execute them
	 */
	private <T> T call(String failure, Function<JdbcDialect, T> statements) {
		try {
			return this.database.call((dialect) -> {
				this.dialect = dialect;
				// H2 would apply the timeout to the connection, and keep it there
				this.jdbc.getJdbcTemplate().setQueryTimeout((dialect != JdbcDialect.H2) ? this.timeout : -1);
				try {
					return statements.apply(dialect);
				}
				catch (DataAccessException ex) {
					// The data source would keep the connection while it retries
					throw LockFailure.isBlocked(ex) ? translate(ex, failure) : ex;
				}
			});
		}
		catch (DataAccessException ex) {
			throw translate(ex, failure);
		}
	}

	private RuntimeException translate(DataAccessException ex, String failure) {
		return (ex.getCause() instanceof SQLException cause) ? LockFailure.translate(cause, failure, this.dialect) : ex;
	}

	private Answer find(JdbcDialect dialect, MapSqlParameterSource row) {
		List<Answer> found = this.jdbc.query(dialect.withClock(FIND), row, ANSWER);
		return found.isEmpty() ? new Answer(false, 0, 0, "") : found.get(0);
	}

	private MapSqlParameterSource row(JdbcDialect dialect, LockAttempt attempt) {
		return new MapSqlParameterSource("name", dialect.key(attempt.name())).addValue("owner",
				stored(attempt.owner()));
	}

	private String stored(String owner) {
		return this.owners.fit(this.jdbc.getJdbcTemplate(), owner);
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

	}

	/**
	 * A row that this process has written. Every statement compares the owner and the
	 * token.
	 *
	 * @param isTransferable whether the next caller uses the same database
	 */
	record Entry(LockTable table, LockAttempt attempt, long token, boolean isTransferable) implements LockEntry {

		@Override
		public @Nullable FencingToken fencingToken() {
			return (this.attempt.mode() == LockMode.CORRECTNESS) ? new FencingToken(this.token, this.attempt.owner())
					: null;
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
