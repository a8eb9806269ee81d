package org.lockspring.r2dbc.internal;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.internal.ClaimTimeout;
import org.lockspring.internal.ManagedLease;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.sql.internal.Housekeeping;
import org.lockspring.sql.internal.TableCleanup;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.r2dbc.connection.lookup.AbstractRoutingConnectionFactory;

/** Sends the claims of one guard, and explains their failures. */
public final class R2dbcClaims {

	private final String namespace;

	private final Duration claimTimeout;

	private final R2dbcDatabases databases;

	private final BlockedClaims blocked;

	private final TableCleanup oldRows;

	private final Housekeeping housekeeping;

	/** The claims of the tokens of senders, which may be this object. */
	private final R2dbcClaims senders;

	public R2dbcClaims(ConnectionFactory connectionFactory, LockTables tables, String namespace, Duration claimTimeout,
			Duration retention) {
		this.namespace = namespace;
		this.claimTimeout = claimTimeout;
		this.databases = new R2dbcDatabases(connectionFactory, tables);
		this.blocked = new BlockedClaims(this.databases,
				!(connectionFactory instanceof AbstractRoutingConnectionFactory));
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
		this.blocked = local.blocked;
		this.oldRows = local.oldRows;
		this.housekeeping = local.housekeeping;
		this.senders = this;
	}

	/** Let the application's endpoint and health see the blocked keys. */
	public void join(BeanFactory beanFactory) {
		this.blocked.join(beanFactory);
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
		return claimOnNewConnection(resource, token,
				(connection) -> row(connection, resource, token).claim(Occasion.FIRST)
					.then(session(connection).commit()));
	}

	/**
	 * Claim on another connection than that of a transaction with a snapshot, and fail if
	 * the snapshot lacks the previous claim.
	 */
	Mono<Void> claimBeside(Connection snapshot, String resource, FencingToken token) {
		return claimOnNewConnection(resource, token,
				(connection) -> row(connection, resource, token).claimBeside(row(snapshot, resource, token)));
	}

	private Mono<Void> claimOnNewConnection(String resource, FencingToken token,
			Function<Connection, Mono<Void>> statements) {
		return withConnection(resource,
				(connection) -> noted(connection, resource, token, statements.apply(connection)))
			.doOnError((ex) -> ex.getCause() instanceof TimeoutException, (ex) -> timedOut(resource, token, ex));
	}

	/** Note whether a claim gets its row, or the database ends its wait. */
	Mono<Void> noted(Connection connection, String resource, FencingToken token, Mono<Void> claim) {
		return claim.doOnSuccess((done) -> this.blocked.claimed(resource))
			.doOnError((ex) -> ex instanceof R2dbcException && session(connection).classify(ex) == SqlError.BLOCKED,
					(ex) -> timedOut(resource, token, ex));
	}

	/**
	 * Mark the failure of a claim, and find out in the background whether an open
	 * transaction has blocked it.
	 */
	void timedOut(String resource, FencingToken token, Throwable failure) {
		ClaimTimeout.mark(failure);
		this.blocked.timedOut(new FenceClaim(resource, token, this.namespace, equals(this.senders)));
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

	public Connection watch(Connection connection, int isolation) {
		return this.databases.watch(connection, isolation);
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
