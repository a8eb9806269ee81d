package org.lockspring.jdbc;

import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.internal.report.AlreadyLogged;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.transaction.ClaimWait;
import org.lockspring.sql.FenceClaim;
import org.lockspring.sql.LockTables;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.util.function.SingletonSupplier;

/** Sends the claims of one guard, and explains their failures. */
final class JdbcClaims {

	private static final String REMEDY = "If its process has stalled, let the database end idle transactions";

	private final DataSource dataSource;

	private final LockTables tables;

	private final Duration claimTimeout;

	private final AutoCommitDataSource autoCommit;

	private final Reporter reporter;

	private final OwnerColumn owners = new OwnerColumn("lock_fence");

	private final SingletonSupplier<FenceTable> table;

	private final BlockedKeys blocked;

	JdbcClaims(DataSource dataSource, LockTables tables, Duration claimTimeout, AutoCommitDataSource autoCommit,
			Reporter reporter) {
		this.dataSource = dataSource;
		this.tables = tables;
		this.claimTimeout = claimTimeout;
		this.autoCommit = autoCommit;
		this.reporter = reporter;
		this.table = SingletonSupplier.of(() -> table(dataSource));
		this.blocked = new BlockedKeys(dataSource);
	}

	/**
	 * Claim outside of the thread's transaction.
	 * @param connected whether the thread has a connection
	 */
	void claimAndCommit(FenceClaim claim, boolean connected) {
		try {
			// A second connection for each caller could exhaust the pool
			if (connected && table().session().withConnection(Connection::getAutoCommit)) {
				this.autoCommit.retry(() -> claimAndCommit(table(), claim));
			}
			else {
				this.blocked.await(claim, timeout(), () -> isBlocked(claim));
				this.autoCommit.callRepeatable((session) -> {
					if (isForeign(session)) {
						this.reporter.report(ForeignTransactions.surrounds(claim.resource()));
					}
					return claimAndCommit(table(session), claim);
				});
			}
			this.blocked.claimed(claim);
		}
		catch (DataAccessException ex) {
			throw LockFailure.isConcurrent(ex) ? blocked(claim, ex, null)
					: new LockUnavailableException("The fencing guard cannot claim '%s' in its database: %s"
						.formatted(claim.resource(), ex.getMessage()), ex, true);
		}
	}

	private boolean claimAndCommit(FenceTable table, FenceClaim claim) {
		use(table, () -> table.claim(claim, true));
		return true;
	}

	/** Only the connection of somebody else's transaction ignores auto-commit. */
	private static boolean isForeign(JdbcSession session) {
		return !session.withConnection(Connection::getAutoCommit);
	}

	/** Claim in the thread's transaction, as {@link FenceTable#claimInTransaction}. */
	void claimInTransaction(FenceClaim claim, boolean hasRead) {
		watch(claim, () -> table().claimInTransaction(claim, hasRead));
		this.blocked.claimed(claim);
	}

	/** Claim in the thread's transaction, as {@link FenceTable#claimAndCheck}. */
	boolean claimAndCheck(FenceClaim claim) {
		AtomicBoolean claimed = new AtomicBoolean();
		watch(claim, () -> claimed.set(table().claimAndCheck(claim)));
		return claimed.get();
	}

	private void watch(FenceClaim claim, Runnable statements) {
		Duration timeout = timeoutInTransaction();
		ClaimDeadline deadline = ClaimDeadline.after(timeout);
		try {
			this.blocked.requireTime(claim);
			use(table(), statements);
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			throw blocked(claim, ex, deadline.hasPassed() ? null : timeout.minus(deadline.left()));
		}
	}

	/** Repeat or restore a claim, or record a commit, in some open transaction. */
	void claimOn(DataSource transaction, FenceClaim claim) {
		FenceTable found = transaction.equals(this.dataSource) ? table() : table(transaction);
		try {
			use(found, () -> found.claim(claim, false));
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			throw timedOut(claim.resource(), ex);
		}
	}

	/** Wait as {@link ClaimWait#await}. */
	boolean awaitBeforeBegin(FenceClaim claim, Duration timeout) {
		return this.blocked.awaitBeforeBegin(claim, timeout, () -> isBlocked(claim));
	}

	private boolean isBlocked(FenceClaim claim) {
		return this.autoCommit.call((session) -> !isForeign(session) && table(session).isBlocked(claim));
	}

	/** Return how long a claim waits in the thread's transaction. */
	Duration timeoutInTransaction() {
		return OpenTransaction.timeLeft(this.dataSource).orElseGet(this::timeout);
	}

	private Duration timeout() {
		return Duration.ofSeconds(JdbcSession.seconds(this.claimTimeout));
	}

	/** Return the table in the transactions of the application. */
	FenceTable table() {
		return this.table.obtain();
	}

	FenceTable table(DataSource connections) {
		return table(new JdbcSession(connections, JdbcSession.database(connections, this.tables), this.claimTimeout));
	}

	private FenceTable table(JdbcSession session) {
		return new FenceTable(session, this.owners);
	}

	void use(FenceTable table, Runnable statements) {
		try {
			statements.run();
		}
		catch (UnusableTableException ex) {
			throw new LockUnavailableException(
					"The table %s, which stores fencing tokens, %s. %s".formatted(TableKind.FENCE.name(this.tables),
							ex.problem(), ex.remedy(TableKind.FENCE, table.session().database())),
					ex, false);
		}
	}

	private LockUnavailableException timedOut(String resource, DataAccessException cause) {
		return new LockUnavailableException(
				("'%s' could not be claimed within %d ms: another transaction that has claimed it is still open. If it "
						+ "sends an HTTP request and waits for this response, send the request outside of the "
						+ "transaction. If its process has disappeared, it ends when the database notices. Limit "
						+ "that time by the database's timeout for idle transactions (PostgreSQL: "
						+ "idle_in_transaction_session_timeout). On MySQL and MariaDB, the open transaction can "
						+ "also belong to a neighboring key, unless it uses READ COMMITTED")
					.formatted(resource, this.claimTimeout.toMillis()),
				cause, true);
	}

	private LockUnavailableException blocked(FenceClaim claim, DataAccessException cause,
			@Nullable Duration serverLimit) {
		this.blocked.timedOut(claim, cause, serverLimit, REMEDY);
		LockUnavailableException failure = timedOut(claim.resource(), cause);
		failure.addSuppressed(new AlreadyLogged());
		return failure;
	}

}
