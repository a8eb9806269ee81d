package org.lockspring.r2dbc;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.ManagedLease;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.fencing.InnerCommits;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.StoredOwner;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.r2dbc.connection.lookup.AbstractRoutingConnectionFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Guards a database that the application uses through R2DBC. It has the same table
 * {@code lock_fence} as the guard for JDBC, and both can guard one database together. A
 * {@link FencedR2dbcTransactionManager} makes the claim a part of each transaction.
 * <p>
 * Supports PostgreSQL and H2.
 *
 * @since 0.1.0
 */
public final class R2dbcFencingGuard implements FencingGuard, AopInfrastructureBean {

	// Equal tokens belong to the same acquisition if one of them has no owner. The origin
	// of a sender's token ($6) is unknown, like that of a row in the namespace 'none'
	private static final String IF_ACCEPTED = """
			(CAST($6 AS BOOLEAN) OR held.namespace IN (asked.namespace, 'none'))
			AND (held.token < asked.token OR (held.token = asked.token
				AND (held.owner IN ($3, $5) OR held.owner = '' OR asked.owner = '')))""";

	// At SERIALIZABLE, PostgreSQL skips this: its scan would conflict with the claims of
	// all other locks
	private static final String NO_NEWER_INNER_COMMIT = "NOT EXISTS (SELECT 1 FROM lock_fence WHERE resource = $7 AND token > $2)";

	// R2DBC does not report the width of a column, so each statement looks it up, and
	// stores the digest ($5) of an owner ($3) that does not fit
	private static final String POSTGRESQL = """
			INSERT INTO lock_fence AS held (resource, token, owner, namespace, updated_at)
			VALUES ($1, $2, CASE WHEN LENGTH($3) > (SELECT NULLIF(atttypmod, -1) - 4 FROM pg_attribute
				WHERE attrelid = 'lock_fence'::regclass AND attname = 'owner') THEN $5 ELSE $3 END,
				$4, CLOCK_TIMESTAMP())
			ON CONFLICT (resource) DO UPDATE
			SET token = excluded.token, owner = excluded.owner, updated_at = excluded.updated_at
			WHERE\s""" + IF_ACCEPTED.replace("asked.", "excluded.")
			+ " AND (current_setting('transaction_isolation') = 'serializable' OR " + NO_NEWER_INNER_COMMIT + ")";

	private static final String H2 = """
			MERGE INTO lock_fence AS held
			USING (VALUES (CAST($1 AS VARCHAR), CAST($2 AS BIGINT),
				CASE WHEN LENGTH(CAST($3 AS VARCHAR)) > (SELECT MIN(CHARACTER_MAXIMUM_LENGTH) FROM INFORMATION_SCHEMA.COLUMNS
					WHERE TABLE_SCHEMA = CURRENT_SCHEMA AND UPPER(TABLE_NAME) = 'LOCK_FENCE' AND UPPER(COLUMN_NAME) = 'OWNER')
					THEN CAST($5 AS VARCHAR) ELSE CAST($3 AS VARCHAR) END, CAST($4 AS VARCHAR)))
				AS asked (resource, token, owner, namespace)
			ON held.resource = asked.resource
			WHEN NOT MATCHED THEN INSERT (resource, token, owner, namespace, updated_at)
				VALUES (asked.resource, asked.token, asked.owner, asked.namespace, CURRENT_TIMESTAMP(6))
			WHEN MATCHED AND %s AND %s
			THEN UPDATE SET token = asked.token, owner = asked.owner, updated_at = CURRENT_TIMESTAMP(6)"""
		.formatted(IF_ACCEPTED, NO_NEWER_INNER_COMMIT);

	private static final String FIND = "SELECT token, owner, namespace FROM lock_fence WHERE resource IN ($1, $2) "
			+ "ORDER BY token DESC, resource = $2";

	private static final String FIND_VERSION = "SELECT token || ' ' || EXTRACT(EPOCH FROM updated_at) "
			+ "FROM lock_fence WHERE resource = $1";

	// Unlike SELECT FOR UPDATE, this also waits for an uncommitted insert
	private static final String LOCK_VERSION = """
			INSERT INTO lock_fence AS held (resource, token, owner, namespace, updated_at)
			VALUES ($1, $2, '', $3, CLOCK_TIMESTAMP())
			ON CONFLICT (resource) DO UPDATE SET token = held.token
			RETURNING token || ' ' || EXTRACT(EPOCH FROM updated_at)""";

	private static final ThreadLocal<@Nullable List<R2dbcFencingGuard>> claimingLater = new ThreadLocal<>();

	private final ConnectionFactory connectionFactory;

	private final String namespace;

	private final Duration claimTimeout;

	/** The guard for the tokens of senders, which may be this one. */
	private final R2dbcFencingGuard senders;

	/**
	 * Create a guard. Does not connect.
	 * @param connectionFactory the connections to the guarded database
	 * @param namespace the origin of the tokens, for example the backend's name:
	 * printable ASCII, at most 64 characters. Tokens of another origin are refused
	 * @param claimTimeout how long a claim outside of a transaction may wait for the
	 * transactions of older holders
	 */
	public R2dbcFencingGuard(ConnectionFactory connectionFactory, String namespace, Duration claimTimeout) {
		this.connectionFactory = connectionFactory;
		this.namespace = namespace;
		this.claimTimeout = claimTimeout;
		this.senders = new R2dbcFencingGuard(this);
	}

	private R2dbcFencingGuard(R2dbcFencingGuard local) {
		this.connectionFactory = local.connectionFactory;
		this.namespace = local.namespace;
		this.claimTimeout = local.claimTimeout;
		this.senders = this;
	}

	@Override
	public R2dbcFencingGuard forSenders() {
		return this.senders;
	}

	/** Return the guard that checks the token of a lease. */
	R2dbcFencingGuard of(LockLease lease) {
		return (lease instanceof ManagedLease managed && managed.isSent()) ? this.senders : this;
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * Blocks the thread, and never joins a transaction. Reactive callers of a lock claim
	 * on a thread that may block.
	 * @throws LockUnavailableException if the database does not answer in time
	 */
	@Override
	public void claim(String resource, FencingToken token) {
		List<R2dbcFencingGuard> skipped = claimingLater.get();
		if (skipped == null || skipped.stream().noneMatch((guard) -> guard.senders.equals(this.senders))) {
			try {
				claimAndCommit(resource, token).block();
			}
			catch (RuntimeException ex) {
				// The thread may be interrupted, or one that must not block
				throw translate(resource, ex);
			}
		}
	}

	/**
	 * Run an action in which some guards do not claim, because their open transactions
	 * will. A second connection for each caller could exhaust the pool.
	 */
	static void withoutClaims(List<R2dbcFencingGuard> guards, Runnable action) {
		claimingLater.set(guards);
		try {
			action.run();
		}
		finally {
			claimingLater.remove();
		}
	}

	Mono<Void> claimAndCommit(String resource, FencingToken token) {
		return withConnection(resource, (connection) -> claim(connection, resource, token));
	}

	/**
	 * Claim on another connection than that of a PostgreSQL transaction with a snapshot,
	 * and fail if the snapshot lacks the previous claim.
	 */
	Mono<Void> claimBeside(Connection snapshot, String resource, FencingToken token) {
		Predicate<String> foreign = (version) -> !version.startsWith(token + " ");
		return withConnection(resource,
				(connection) -> Mono.from(connection.beginTransaction(IsolationLevel.READ_COMMITTED))
					.then(text(connection.createStatement(LOCK_VERSION)
						.bind(0, resource)
						.bind(1, token.value())
						.bind(2, this.namespace)))
					.delayUntil((previous) -> claim(connection, resource, token))
					.delayUntil((previous) -> connection.commitTransaction()))
			.filter(foreign)
			.flatMap((previous) -> text(snapshot.createStatement(FIND_VERSION).bind(0, resource))
				.filter((seen) -> foreign.test(seen) && !seen.equals(previous)))
			.flatMap((stale) -> Mono.error(new LockUnavailableException(
					("The transaction's snapshot is older than the last holder of '%s'. Retry the whole transaction, "
							+ "acquire the lock before it begins, or use READ_COMMITTED")
						.formatted(resource),
					null, true)));
	}

	/**
	 * Return whether a transaction sees the claim of a token, without locking its row.
	 */
	Mono<Boolean> isClaimed(Connection transaction, String resource, FencingToken token) {
		return text(transaction.createStatement("SELECT owner FROM lock_fence WHERE resource = $1 AND token = $2")
			.bind(0, resource)
			.bind(1, token.value())).map((owner) -> !owner.isEmpty() && StoredOwner.matches(owner, token.owner()));
	}

	private static Mono<String> text(Statement query) {
		return Flux.defer(query::execute)
			.flatMap((result) -> result.map((row, metadata) -> String.valueOf(row.get(0))))
			.last("");
	}

	private <T> Mono<T> withConnection(String resource, Function<Connection, Mono<T>> statements) {
		return Mono.defer(() -> Mono.usingWhen(this.connectionFactory.create(), statements, Connection::close))
			.timeout(this.claimTimeout)
			.onErrorMap(Exception.class, (ex) -> translate(resource, ex));
	}

	private RuntimeException translate(String resource, Exception failure) {
		if (failure instanceof StaleFencingTokenException || failure instanceof InvalidLockDefinitionException
				|| failure instanceof LockUnavailableException) {
			return (RuntimeException) failure;
		}
		return new LockUnavailableException(
				"The fencing guard cannot claim '%s' in its database within %d ms: %s. %s".formatted(resource,
						this.claimTimeout.toMillis(), failure.getMessage(),
						"A transaction of an older holder may still be open, or the table lock_fence is missing"),
				failure, true);
	}

	Mono<Void> limitWait(Connection transaction, Mono<Void> claim) {
		return PostgresTransaction.limitWait(transaction, this.claimTimeout, claim);
	}

	/**
	 * Store a token in a second row, as part of an inner transaction. The outer one has
	 * locked the main row, and its rollback would let older holders overwrite the inner
	 * commit.
	 */
	Mono<Void> claimInner(Connection connection, String resource, FencingToken token) {
		return this.senders.claim(connection, InnerCommits.of(resource), token);
	}

	@Override
	public boolean supportsProbe() {
		return !(this.connectionFactory instanceof AbstractRoutingConnectionFactory);
	}

	/**
	 * Claim on a connection, as a part of its transaction if one is open.
	 * @param connection the connection
	 * @param resource the name of the resource
	 * @param token the token of the caller's lease
	 * @return completes when the claim is made; fails with a
	 * {@link StaleFencingTokenException} if the guard refuses the token
	 */
	Mono<Void> claim(Connection connection, String resource, FencingToken token) {
		String product = connection.getMetadata().getDatabaseProductName();
		String claim = product.equals("PostgreSQL") ? POSTGRESQL : H2;
		if (!product.equals("PostgreSQL") && !product.equals("H2")) {
			return Mono.error(new InvalidLockDefinitionException("The database '" + product + "'",
					"fencing of reactive transactions supports PostgreSQL and H2 only",
					"Use one of these, or transactions that block"));
		}
		Statement statement = connection.createStatement(claim)
			.bind(0, resource)
			.bind(1, token.value())
			.bind(2, token.owner())
			.bind(3, this.namespace)
			.bind(4, StoredOwner.digest(token.owner()))
			.bind(5, equals(this.senders))
			.bind(6, InnerCommits.of(resource));
		return Flux.from(statement.execute())
			.flatMap(Result::getRowsUpdated)
			.reduce(0L, Long::sum)
			.flatMap((claimed) -> (claimed > 0) ? Mono.empty() : refuse(connection, resource, token));
	}

	private Mono<Void> refuse(Connection connection, String resource, FencingToken token) {
		return Flux
			.from(connection.createStatement(FIND).bind(0, resource).bind(1, InnerCommits.of(resource)).execute())
			.flatMap((result) -> result.map((row, metadata) -> {
				FencingToken newest = new FencingToken(row.get("token", Long.class), row.get("owner", String.class));
				String origin = row.get("namespace", String.class);
				boolean comparable = equals(this.senders) || "none".equals(origin) || this.namespace.equals(origin);
				return comparable ? new StaleFencingTokenException(resource, token, newest,
						newest.isNewerThan(token) ? "a later acquisition has claimed it, so this lease has ended"
								: "two acquisitions have the same token, so the locks do not exclude each other")
						: new FencingTokenRegressionException(resource, token, newest,
								("its tokens come from '%s', this one from '%s', and they cannot be compared. When no "
										+ "process acquires locks from '%1$s' any more, run: "
										+ "DELETE FROM lock_fence WHERE namespace = '%1$s'")
									.formatted(origin, this.namespace));
			}))
			.next()
			.switchIfEmpty(Mono.error(() -> new LockUnavailableException(
					"The row of '" + resource + "' in lock_fence was deleted during the claim. Try again", null, true)))
			.flatMap(Mono::error);
	}

}
