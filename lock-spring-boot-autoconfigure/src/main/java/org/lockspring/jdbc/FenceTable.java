package org.lockspring.jdbc;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.StoredOwner;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;

/**
 * The table {@code lock_fence}, which remembers the newest token of each resource. A
 * claim is a conditional write to one row, which serializes all claims. It is therefore
 * correct at every isolation level.
 *
 * @param namespace the origin of the tokens. A row keeps the namespace of its first
 * claim, which instances of earlier releases require
 * @param sent whether the tokens come from senders. Their origin is unknown, like that of
 * a row in the namespace {@code none}, so only the numbers are compared
 */
record FenceTable(NamedParameterJdbcTemplate jdbc, JdbcDialect dialect, String namespace, OwnerColumn owners,
		boolean sent) {

	private static final Log logger = LogFactory.getLog(FenceTable.class);

	// Equal tokens belong to the same acquisition if one of them has no owner. A row may
	// have either form of the owner, because its column can be widened at any time
	private static final String UPDATE = """
			UPDATE lock_fence SET token = :token, owner = :owner, updated_at = CURRENT_TIMESTAMP(6)
			WHERE resource = :resource AND (:sent OR namespace IN (:namespace, 'none'))
			AND (token < :token OR (token = :token AND (owner IN (:text, :digest) OR owner = '' OR :owner = '')))""";

	private static final String INSERT = """
			INSERT INTO lock_fence (resource, token, owner, namespace, updated_at)
			VALUES (:resource, :token, :owner, :namespace, CURRENT_TIMESTAMP(6))""";

	// PostgreSQL scans a small table for an UPDATE. At SERIALIZABLE, the scan conflicts
	// with the claims of all other locks
	private static final String POSTGRESQL_UPSERT = """
			INSERT INTO lock_fence AS held (resource, token, owner, namespace, updated_at)
			VALUES (:resource, :token, :owner, :namespace, CLOCK_TIMESTAMP())
			ON CONFLICT (resource) DO UPDATE
			SET token = excluded.token, owner = excluded.owner, updated_at = excluded.updated_at
			WHERE (:sent OR held.namespace IN (excluded.namespace, 'none')) AND (held.token < excluded.token
				OR (held.token = excluded.token
					AND (held.owner IN (:text, :digest) OR held.owner = '' OR excluded.owner = '')))""";

	private static final String SELECT = "SELECT token, owner, namespace, updated_at FROM lock_fence "
			+ "WHERE resource = :resource";

	// Ignores the transaction's snapshot
	private static final String SELECT_NEWEST = SELECT + " FOR UPDATE";

	private static final int MAX_RESOURCE_BYTES = 256;

	private static final String HASHED = "#sha256:";

	// Neither control characters nor lone surrogates
	private static final Pattern PLAIN_RESOURCE = Pattern.compile("(?!" + HASHED + ")[^\\p{Cc}\\p{Cs}]{0,256}");

	FenceTable(JdbcTemplate jdbc, String namespace, OwnerColumn owners, boolean sent) {
		this(new NamedParameterJdbcTemplate(jdbc),
				Objects.requireNonNull(jdbc.execute((ConnectionCallback<JdbcDialect>) JdbcDialect::of)), namespace,
				owners, sent);
	}

	/** Return whether the table exists, without an effect on an open transaction. */
	boolean exists() {
		JdbcTemplate statements = this.jdbc.getJdbcTemplate();
		if (this.dialect == JdbcDialect.POSTGRESQL) {
			// An error would abort the transaction
			return Boolean.TRUE
				.equals(statements.queryForObject("SELECT to_regclass('lock_fence') IS NOT NULL", Boolean.class));
		}
		try {
			statements.execute("SELECT token FROM lock_fence WHERE 1 = 0");
			return true;
		}
		catch (BadSqlGrammarException ex) {
			return false;
		}
	}

	/** Return whether the transaction sees a newer token, without locking its row. */
	boolean hasNewer(String resource, FencingToken token) {
		// At SERIALIZABLE, a scan would conflict with the claims of all other locks
		String unlessSerializable = (this.dialect == JdbcDialect.POSTGRESQL)
				? " AND current_setting('transaction_isolation') <> 'serializable'" : "";
		return !this.jdbc.queryForList(SELECT + " AND token > :token" + unlessSerializable, row(resource, token))
			.isEmpty();
	}

	void require() {
		this.jdbc.queryForList(SELECT, Map.of("resource", this.dialect.key("")));
	}

	/**
	 * Claim a resource in an open transaction.
	 * @param hasRead whether the transaction may have read data
	 * @throws CannotAcquireLockException if the transaction's snapshot is older than the
	 * newest claim
	 */
	void claimInTransaction(String resource, FencingToken token, boolean hasRead) {
		if (hasRead && this.dialect == JdbcDialect.MYSQL) {
			requireNewSnapshot(resource, token);
		}
		claim(resource, token, false);
	}

	/**
	 * Compare the transaction's snapshot with the newest claim, as other databases do.
	 * MySQL and MariaDB let a transaction write to newer rows than those that it reads.
	 */
	private void requireNewSnapshot(String resource, FencingToken token) {
		if (!Objects.requireNonNull(
				this.jdbc.getJdbcTemplate().execute((ConnectionCallback<Boolean>) MySqlSnapshot::mayExist))) {
			return;
		}
		Map<String, ?> row = row(resource, token);
		List<Map<String, Object>> snapshot = this.jdbc.queryForList(SELECT, row);
		insertUnlessPresent(row);
		List<Map<String, Object>> newest = this.jdbc.queryForList(SELECT_NEWEST, row);
		// Other transactions of the same lease update the row too
		boolean own = Stream.concat(snapshot.stream(), newest.stream())
			.allMatch((found) -> Objects.equals(found.get("token"), row.get("token"))
					&& Objects.equals(found.get("owner"), row.get("owner")));
		if (!own && !newest.equals(snapshot)) {
			throw new CannotAcquireLockException(("The transaction has read data before it claimed '%s', and another "
					+ "holder has changed data since. Acquire the lock before the transaction begins, or run the "
					+ "transaction again with the isolation level READ_COMMITTED")
				.formatted(resource));
		}
	}

	/**
	 * Claim a resource.
	 * @param readCommitted whether each statement sees all data that was committed before
	 */
	void claim(String resource, FencingToken token, boolean readCommitted) {
		Map<String, ?> row = row(resource, token);
		boolean claimed;
		if (this.dialect == JdbcDialect.POSTGRESQL) {
			claimed = this.jdbc.update(POSTGRESQL_UPSERT, row) > 0;
		}
		else {
			// In MySQL, an UPDATE without a row could lock a gap, and block the INSERT of
			// others
			claimed = (readCommitted || this.dialect == JdbcDialect.H2) && this.jdbc.update(UPDATE, row) > 0;
			if (!claimed) {
				insertUnlessPresent(row);
				claimed = this.jdbc.update(UPDATE, row) > 0;
			}
		}
		if (!claimed) {
			refuse(resource, token, row);
		}
	}

	/**
	 * Return the values of the columns. Two different names never become equal, because
	 * the SHA-256 hash replaces one that is too long, or that a driver or a database
	 * could change.
	 */
	private Map<String, ?> row(String resource, FencingToken token) {
		boolean fits = PLAIN_RESOURCE.matcher(resource).matches()
				&& resource.getBytes(StandardCharsets.UTF_8).length <= MAX_RESOURCE_BYTES;
		String owner = token.owner();
		return Map.of("resource", this.dialect.key(fits ? resource : HASHED + StoredOwner.digest(resource)), "token",
				token.value(), "owner", this.owners.fit(this.jdbc.getJdbcTemplate(), owner), "text",
				StoredOwner.fit(owner, Integer.MAX_VALUE), "digest", StoredOwner.digest(owner), "namespace",
				this.namespace, "sent", this.sent);
	}

	private void insertUnlessPresent(Map<String, ?> row) {
		String unlessPresent = (this.dialect == JdbcDialect.MYSQL) ? " ON DUPLICATE KEY UPDATE resource = resource"
				: "";
		try {
			this.jdbc.update(INSERT + unlessPresent, row);
		}
		catch (DuplicateKeyException ex) {
			// Another client has inserted the row. H2 does not end the transaction
		}
	}

	private void refuse(String resource, FencingToken token, Map<String, ?> claimed) {
		Map<String, ?> row = this.jdbc.queryForList(SELECT_NEWEST, claimed).stream().findFirst().orElse(Map.of());
		long newest = (row.get("token") instanceof Long value) ? value : 0;
		String owner = String.valueOf(row.get("owner"));
		String reason = null;
		if (newest > 0 && !this.sent && !"none".equals(row.get("namespace"))
				&& !this.namespace.equals(row.get("namespace"))) {
			throw new FencingTokenRegressionException(resource, token, new FencingToken(newest, owner),
					("its tokens come from '%s', this one from '%s', and they cannot be compared. When no process "
							+ "acquires locks from '%1$s' any more, run: DELETE FROM lock_fence WHERE namespace = '%1$s'")
						.formatted(row.get("namespace"), this.namespace));
		}
		if (newest < token.value()) {
			throw new LockUnavailableException(
					"The row of '" + resource + "' in lock_fence was deleted during the claim. Try again", null, true);
		}
		else if (newest > token.value()) {
			reason = "a later acquisition has claimed it, so this lease has ended";
		}
		else if (!StoredOwner.matches(owner, token.owner())) {
			reason = ("two acquisitions, '%s' and '%s', have the same token. The store of the locks repeats its "
					+ "tokens, and its locks do not exclude each other")
				.formatted(owner, claimed.get("owner"));
			logger.error("'" + resource + "' was claimed twice: " + reason);
		}
		// Otherwise, the driver has not counted a row that had the same values before
		if (reason != null) {
			throw new StaleFencingTokenException(resource, token, new FencingToken(newest, owner), reason);
		}
	}

	/** Delete the rows that were not used for a time. */
	static void deleteOld(AutoCommitDataSource database, Duration retention) {
		LockHousekeeping.delete(database, "lock_fence", List.of("resource"),
				"updated_at < CURRENT_TIMESTAMP(6) - INTERVAL '" + retention.toSeconds() + "' SECOND");
	}

}
