package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.internal.ClaimTimeout;
import org.lockspring.internal.report.AlreadyLogged;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.ForeignTransactions;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.LockFailure;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.jdbc.internal.OwnerColumn;
import org.lockspring.jdbc.internal.RowBlockedException;
import org.lockspring.jdbc.internal.TableKind;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.internal.BlockedLocks;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.ClaimWait;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.TransactionConflictException;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.util.function.SingletonSupplier;

/** Sends the claims of one guard, and explains their failures. */
public final class JdbcClaims {

	/** The shortest timeout that drivers have. */
	private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(1);

	/** A driver's timer may fire slightly early. */
	private static final Duration TIMER_PRECISION = Duration.ofMillis(100);

	private final DataSource dataSource;

	private final LockTables tables;

	private final Duration claimTimeout;

	private final AutoCommitDataSource autoCommit;

	private final Reporter reporter;

	private final OwnerColumn owners = new OwnerColumn("lock_fence");

	private final InnoDbStamps stamps = new InnoDbStamps();

	private final SingletonSupplier<FenceTable> table;

	private final BlockedKeys blocked;

	private final Witnesses witnesses;

	/** {@code null} unless the guard is a bean. */
	private volatile TerminationSettings.@Nullable Mode mode;

	private volatile @Nullable StaleTransactions stale;

	/** {@code null} unless the guard is a bean. */
	private volatile @Nullable SecondConnections second;

	public JdbcClaims(DataSource dataSource, LockTables tables, Duration claimTimeout, AutoCommitDataSource autoCommit,
			Witnesses witnesses, Reporter reporter) {
		this.witnesses = witnesses;
		this.dataSource = dataSource;
		this.tables = tables;
		this.claimTimeout = claimTimeout;
		this.autoCommit = autoCommit;
		this.reporter = reporter;
		this.table = SingletonSupplier.of(() -> table(dataSource));
		this.blocked = new BlockedKeys(dataSource, (target, claim) -> autoCommit.on(target)
			.call((session) -> table(session).withTimeout(CHECK_TIMEOUT).staysBlocked(claim)));
	}

	/** Let the application's endpoint and health see the blocked keys. */
	public void join(BeanFactory beanFactory) {
		this.blocked.join(beanFactory);
	}

	/** Begin to end stale transactions, if the settings allow that. */
	public void configure(TerminationSettings settings) {
		this.mode = settings.mode();
		SecondConnections spare = new SecondConnections(this.dataSource, this.autoCommit, settings.pools());
		this.second = spare;
		if (settings.enabled()) {
			this.stale = new StaleTransactions(this.dataSource, this.autoCommit, spare, settings, this.claimTimeout,
					this.reporter);
		}
	}

	public void close() {
		Optional.ofNullable(this.second).ifPresent(SecondConnections::close);
	}

	public Optional<StaleTransactions> stale() {
		return Optional.ofNullable(this.stale);
	}

	/**
	 * Claim outside of the thread's transaction.
	 * @param connected whether the thread has a connection
	 * @param since as {@link FenceTable#since}, like that of the following methods
	 */
	public void claimAndCommit(FenceClaim claim, boolean connected, ClaimStatements statements, OptionalLong since) {
		claimAndCommit(this.autoCommit, claim, connected, statements, since);
	}

	/**
	 * The same for a thread whose connection has broken. Callers that wait for its lock
	 * may have filled the application's pool.
	 */
	void claimOnSpareConnection(FenceClaim claim, ClaimStatements statements, OptionalLong since) {
		SecondConnections spare = this.second;
		claimAndCommit((spare != null) ? spare.connections() : this.autoCommit, claim, false, statements, since);
	}

	private void claimAndCommit(AutoCommitDataSource connections, FenceClaim claim, boolean connected,
			ClaimStatements statements, OptionalLong since) {
		try {
			// A second connection for each caller could exhaust the pool
			if (connected && table().session().withConnection(Connection::getAutoCommit)) {
				this.autoCommit.retry(() -> claimAndCommit(table().after(since), claim, statements));
			}
			else {
				this.blocked.await(claim, timeout(), isBlocked(claim, statements));
				connections.callRepeatable((session) -> {
					if (isForeign(session)) {
						this.reporter.report(ForeignTransactions.surrounds(claim.resource()));
					}
					return claimAndCommit(table(session).after(since), claim, statements);
				});
			}
			this.blocked.claimed(claim);
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			throw blocked(List.of(claim), ex, null);
		}
		catch (TransactionConflictException ex) {
			throw ex.isRefusal() ? ex : timedOut(List.of(claim), ex, remedy(table(), claim, ex));
		}
		catch (DataAccessException ex) {
			throw LockFailure.isConcurrent(ex) ? timedOut(List.of(claim), ex, remedy(table(), claim, ex))
					: new LockUnavailableException("The fencing guard cannot claim '%s' in its database: %s"
						.formatted(claim.resource(), ex.getMessage()), ex, true);
		}
	}

	private boolean claimAndCommit(FenceTable table, FenceClaim claim, ClaimStatements statements) {
		use(table, () -> statements.claimAndCommit(table, claim, timeout()));
		return true;
	}

	/** Only the connection of somebody else's transaction ignores auto-commit. */
	private static boolean isForeign(JdbcSession session) {
		return !session.withConnection(Connection::getAutoCommit);
	}

	/** Claim in the thread's transaction, as {@link FenceTable#claimInTransaction}. */
	public void claimInTransaction(FenceClaim claim, boolean hasRead, ClaimStatements statements, OptionalLong since) {
		watch(List.of(claim),
				() -> statements.claimInTransaction(table().after(since), claim, hasRead, timeoutInTransaction()));
		this.blocked.claimed(claim);
	}

	/** The same for a claim that other transactions may borrow. */
	public Witness claimWithWitness(FenceClaim claim, boolean hasRead, ClaimStatements statements, OptionalLong since) {
		Witness witness = witnessed(claim, (table) -> {
			statements.claimInTransaction(table.after(since), claim, hasRead, timeoutInTransaction());
			return true;
		});
		this.blocked.claimed(claim);
		return Objects.requireNonNull(witness);
	}

	/**
	 * Claim in the thread's transaction, as {@link FenceTable#claimAndCheck}.
	 * @return {@code null} if that returns {@code false}
	 */
	public @Nullable Witness claimAndCheck(FenceClaim claim, ClaimStatements statements) {
		return witnessed(claim, (table) -> statements.claimAndCheck(table, claim));
	}

	/** Return whether the thread's transaction can use a {@link JointTable}. */
	boolean claimsJointly() {
		return this.witnesses.areAvailable(table().session());
	}

	/**
	 * Make several claims in the thread's transaction, with one witness.
	 * @return {@code null} if they have to be made one by one
	 */
	@Nullable Witness claimJointly(List<FenceClaim> claims, List<Claimant> claimants, boolean hasRead) {
		if (claims.stream().anyMatch(this.blocked::contains)) {
			return null;
		}
		// Not a member's witness, which that one takes again after a rollback to a
		// savepoint, and which would then confirm the others too
		FenceClaim first = claims.get(0);
		FenceClaim all = new FenceClaim("#joint:" + first.resource(), first.token(), first.namespace(), first.sent());
		return witnessed(claims, all, (table) -> claimJointly(new JointTable(table, claims), claimants, hasRead));
	}

	/** Repeat such claims, and return whether all were accepted. */
	boolean repeatJointly(List<FenceClaim> claims, List<Claimant> claimants) {
		AtomicBoolean accepted = new AtomicBoolean();
		if (claims.stream().noneMatch(this.blocked::contains)) {
			watch(claims, () -> accepted.set(claimJointly(new JointTable(table(), claims), claimants, false)));
		}
		return accepted.get();
	}

	private boolean claimJointly(JointTable table, List<Claimant> claimants, boolean hasRead) {
		return stale().map((ending) -> ending.claimJointly(table, claimants, hasRead))
			.orElseGet(() -> table.claim(hasRead));
	}

	private @Nullable Witness witnessed(FenceClaim claim, Predicate<FenceTable> statements) {
		return witnessed(List.of(claim), claim, statements);
	}

	private @Nullable Witness witnessed(List<FenceClaim> claims, FenceClaim subject, Predicate<FenceTable> statements) {
		AtomicReference<@Nullable Witness> witness = new AtomicReference<>();
		watch(claims, () -> witness
			.set(this.witnesses.take(table().session(), subject, (added) -> statements.test(table().with(added)))));
		return witness.get();
	}

	private void watch(List<FenceClaim> claims, Runnable statements) {
		Duration timeout = timeoutInTransaction();
		ClaimDeadline deadline = ClaimDeadline.after(timeout);
		try {
			claims.forEach(this.blocked::requireTime);
			use(table(), statements);
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			Duration left = deadline.left();
			throw blocked(claims, ex, (left.compareTo(TIMER_PRECISION) > 0) ? timeout.minus(left) : null);
		}
	}

	/** Repeat or restore a claim, or record a commit, in some open transaction. */
	public void claimOn(DataSource transaction, FenceClaim claim, OptionalLong since) {
		FenceTable found = transaction.equals(this.dataSource) ? table() : table(transaction);
		try {
			use(found, () -> found.after(since).claim(claim, false));
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			throw timedOut(List.of(claim), ex, remedy(found, claim, ex));
		}
	}

	/** Wait as {@link ClaimWait#await}. */
	public boolean awaitBeforeBegin(FenceClaim claim, Duration timeout, Claimant claimant) {
		ClaimStatements statements = stale().map((ending) -> ending.claimsOf(claimant)).orElse(ClaimStatements.PLAIN);
		return this.blocked.awaitBeforeBegin(claim, timeout, isBlocked(claim, statements));
	}

	/** Return the poll of one caller. */
	private BooleanSupplier isBlocked(FenceClaim claim, ClaimStatements statements) {
		Predicate<FenceTable> staysBlocked = statements.whenBlocked(claim);
		return () -> this.autoCommit.call((session) -> {
			FenceTable found = table(session);
			return !isForeign(session) && found.isBlocked(claim) && staysBlocked.test(found);
		});
	}

	/** Return how long a claim waits in the thread's transaction. */
	public Duration timeoutInTransaction() {
		return OpenTransaction.timeLeft(this.dataSource).orElseGet(this::timeout);
	}

	private Duration timeout() {
		return Duration.ofSeconds(JdbcSession.seconds(this.claimTimeout));
	}

	/** Return the table in the transactions of the application. */
	public FenceTable table() {
		return this.table.obtain();
	}

	public FenceTable table(DataSource connections) {
		return table(new JdbcSession(connections, JdbcSession.database(connections, this.tables), this.claimTimeout));
	}

	private FenceTable table(JdbcSession session) {
		return new FenceTable(session, this.owners, this.stamps);
	}

	public void use(FenceTable table, Runnable statements) {
		try {
			statements.run();
		}
		catch (UnusableTableException ex) {
			String hint = (this.stale == null || ex.isMissing()) ? "" : ". " + TerminationRights.POSSIBLE_CAUSE;
			throw new LockUnavailableException("The table %s, which stores fencing tokens, %s. %s".formatted(
					TableKind.FENCE.name(this.tables), ex.problem() + hint, ex.remedy(TableKind.FENCE)), ex, false);
		}
	}

	private LockUnavailableException timedOut(List<FenceClaim> claims, DataAccessException cause, String remedy) {
		String names = BlockedLocks.describeAny(claims.stream().map(FenceClaim::resource).toList(), "'%s'"::formatted);
		return ClaimTimeout.mark(new LockUnavailableException(
				"%s could not be claimed within %d ms: an earlier holder's transaction is still open. %s"
					.formatted(names, this.claimTimeout.toMillis(), remedy),
				cause, true));
	}

	/** Return only the advice that applies to this claim, settings and database. */
	private String remedy(FenceTable table, FenceClaim claim, DataAccessException cause) {
		SqlDatabase database = table.session().database();
		StringJoiner advice = new StringJoiner(". ");
		if (claim.sent()) {
			advice.add("If the sender waits for this call in a transaction on the same database, send its request "
					+ "outside of that transaction");
		}
		else if (StaleTransactions.supports(database.dialect())) {
			advice.add(stale().map((ending) -> ending.remedy(cause)).orElseGet(this::explainNoTakeovers));
		}
		advice.add(database.blockerRemedy("lock_fence"));
		if (database.dialect().has(SqlTrait.LOCKS_GAPS)) {
			advice.add("It can also belong to a neighboring key, unless it uses READ COMMITTED");
		}
		return advice.toString();
	}

	private String explainNoTakeovers() {
		if (this.mode == TerminationSettings.Mode.OFF) {
			return "Takeovers are off. Remove " + TerminationSettings.PROPERTY
					+ "=false on all instances, so that the next holder ends the transaction of a stalled one";
		}
		return (this.mode != null) ? "Takeovers are off for locks in memory, and for the backend 'transaction'"
				: "Takeovers are off, because the fencing guard is not a bean";
	}

	private LockUnavailableException blocked(List<FenceClaim> claims, DataAccessException cause,
			@Nullable Duration serverLimit) {
		String remedy = remedy(table(), claims.get(0), cause);
		this.blocked.timedOut(claims, cause, serverLimit, remedy);
		LockUnavailableException failure = timedOut(claims, cause, remedy);
		failure.addSuppressed(new AlreadyLogged());
		return failure;
	}

}
