package org.lockspring.r2dbc.internal;

import java.time.Duration;
import java.util.Map;
import java.util.function.Function;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.internal.ManagedLease;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.sql.internal.Housekeeping;
import org.lockspring.sql.internal.TableCleanup;
import reactor.core.publisher.Mono;

/** Sends the claims of one guard, and explains their failures. */
public final class R2dbcClaims {

	private final String namespace;

	private final Duration claimTimeout;

	private final R2dbcDatabases databases;

	private final TableCleanup oldRows;

	private final Housekeeping housekeeping;

	/** The claims of the tokens of senders, which may be this object. */
	private final R2dbcClaims senders;

	public R2dbcClaims(ConnectionFactory connectionFactory, LockTables tables, String namespace, Duration claimTimeout,
			Duration retention) {
		this.namespace = namespace;
		this.claimTimeout = claimTimeout;
		this.databases = new R2dbcDatabases(connectionFactory, tables);
		this.oldRows = TableCleanup.ofFence(tables);
		this.housekeeping = new Housekeeping(
				() -> this.oldRows.run(() -> new CleanupSession(this.databases, claimTimeout)
					.target(Map.of("seconds", retention.toSeconds()))));
		this.senders = new R2dbcClaims(this);
	}

	private R2dbcClaims(R2dbcClaims local) {
		this.namespace = local.namespace;
		this.claimTimeout = local.claimTimeout;
		this.databases = local.databases;
		this.oldRows = local.oldRows;
		this.housekeeping = local.housekeeping;
		this.senders = this;
	}

	public R2dbcClaims forSenders() {
		return this.senders;
	}

	/** Return the claims that check the token of a lease. */
	R2dbcClaims of(LockLease lease) {
		return ManagedLease.of(lease).isSent() ? this.senders : this;
	}

	/** Return the task that deletes old rows. */
	public Housekeeping housekeeping() {
		return this.housekeeping;
	}

	/** Check that the table can be used. Changes nothing. */
	public Mono<Void> verify() {
		FenceClaim probe = new FenceClaim("?", new FencingToken(1), this.namespace, false);
		return withConnection(probe.resource(),
				(connection) -> new FenceRow(session(connection), probe, this.claimTimeout).isClaimed().then());
	}

	/** Claim outside of any transaction, and block until that is committed. */
	public void claim(String resource, FencingToken token) {
		try {
			claimAndCommit(resource, token).block();
		}
		catch (RuntimeException ex) {
			// The thread may be interrupted, or one that must not block
			throw translate(resource, ex);
		}
	}

	Mono<Void> claimAndCommit(String resource, FencingToken token) {
		return withConnection(resource, (connection) -> row(connection, resource, token).claim(Occasion.FIRST)
			.then(session(connection).commit()));
	}

	/**
	 * Claim on another connection than that of a transaction with a snapshot, and fail if
	 * the snapshot lacks the previous claim.
	 */
	Mono<Void> claimBeside(Connection snapshot, String resource, FencingToken token) {
		return withConnection(resource,
				(connection) -> row(connection, resource, token).claimBeside(row(snapshot, resource, token)));
	}

	/**
	 * Store a token in a second row, as part of an inner transaction. The outer one has
	 * locked the main row, and its rollback would let older holders overwrite the inner
	 * commit.
	 */
	Mono<Void> claimInner(Connection connection, String resource, FencingToken token) {
		return this.senders.row(connection, InnerCommits.of(resource), token).claim(Occasion.FIRST);
	}

	/** Describe a claim, and note that its row must be deleted one day. */
	FenceRow row(Connection connection, String resource, FencingToken token) {
		FenceClaim claim = new FenceClaim(resource, token, this.namespace, equals(this.senders));
		this.oldRows.use(claim.key());
		this.housekeeping.begin();
		return new FenceRow(session(connection), claim, this.claimTimeout);
	}

	public Connection watch(Connection connection, boolean sole) {
		return this.databases.watch(connection, sole);
	}

	/** Stop waiting for some claims after the time that they have together. */
	Mono<Void> limit(Mono<Void> statements, int claims) {
		return R2dbcDatabases.limit(statements, this.claimTimeout.multipliedBy(claims));
	}

	R2dbcSession session(Connection connection) {
		return this.databases.session(connection);
	}

	private Mono<Void> withConnection(String resource, Function<Connection, Mono<Void>> statements) {
		return this.databases.withConnection(this.claimTimeout, statements)
			.onErrorMap(Exception.class, (ex) -> translate(resource, ex));
	}

	public RuntimeException translate(String resource, Exception failure) {
		if (failure instanceof StaleFencingTokenException || failure instanceof InvalidLockDefinitionException
				|| failure instanceof LockUnavailableException) {
			return (RuntimeException) failure;
		}
		return new LockUnavailableException("The fencing guard cannot claim '%s' in its database within %d ms: %s. %s"
			.formatted(resource, this.claimTimeout.toMillis(), failure.getMessage(),
					"A transaction of an older holder may still be open"),
				failure, true);
	}

}
