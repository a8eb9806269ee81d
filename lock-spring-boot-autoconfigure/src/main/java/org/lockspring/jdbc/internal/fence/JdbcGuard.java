package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.internal.RequestCommits;
import org.lockspring.jdbc.internal.ConnectionHistory;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.LostTransactions;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.jdbc.internal.Routing;
import org.lockspring.jdbc.internal.TableKind;
import org.lockspring.jdbc.internal.TrailingWrites;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.sql.internal.Snapshots;
import org.lockspring.transaction.internal.ClaimRepetition;
import org.lockspring.transaction.internal.ClaimWait;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.JointGuard;
import org.lockspring.transaction.internal.OpenClaim;
import org.lockspring.transaction.internal.TransactionGuard;
import org.lockspring.transaction.internal.TransactionReports;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.core.InfrastructureProxy;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * The claims behind a {@link org.lockspring.jdbc.JdbcFencingGuard}: it decides in which
 * transaction each one runs, and {@link JdbcClaims} sends it.
 */
public final class JdbcGuard implements FencingGuard, TransactionGuard {

	private final DataSource dataSource;

	private final LockTables tables;

	private final String namespace;

	private final JdbcClaims claims;

	private final Consumer<String> storing;

	/** The guard for the tokens of senders, which may be this one. */
	private final JdbcGuard senders;

	private final boolean sent;

	/** Plain, unless this object is {@linkplain #forLease for one lease}. */
	private final ClaimStatements statements;

	/** {@code null} unless this object is for one lease. */
	private final @Nullable Claimant claimant;

	/** Whether the thread's transaction is known to have the claim already. */
	private final boolean holding;

	/**
	 * Create a guard.
	 * @param storing receives the key of each row that must be deleted one day
	 */
	public JdbcGuard(DataSource dataSource, LockTables tables, String namespace, JdbcClaims claims,
			Consumer<String> storing) {
		this.dataSource = dataSource;
		this.tables = tables;
		this.namespace = namespace;
		this.claims = claims;
		this.storing = storing;
		this.sent = false;
		this.statements = ClaimStatements.PLAIN;
		this.claimant = null;
		this.holding = false;
		this.senders = new JdbcGuard(this, true, this.statements, null, false);
	}

	private JdbcGuard(JdbcGuard local, boolean sent, ClaimStatements statements, @Nullable Claimant claimant,
			boolean holding) {
		this.dataSource = local.dataSource;
		this.tables = local.tables;
		this.namespace = local.namespace;
		this.claims = local.claims;
		this.storing = local.storing;
		this.sent = sent;
		this.statements = statements;
		this.claimant = claimant;
		this.holding = holding;
		this.senders = sent ? this : local.senders;
	}

	/** Return the guard behind a public one. */
	public static JdbcGuard of(InfrastructureProxy guard) {
		return (JdbcGuard) guard.getWrappedObject();
	}

	@Override
	public TransactionGuard forLease(Claimant claimant) {
		return new JdbcGuard(this, this.sent,
				this.claims.stale().map((stale) -> stale.claimsOf(claimant)).orElse(ClaimStatements.PLAIN), claimant,
				false);
	}

	@Override
	public TransactionGuard holding() {
		return new JdbcGuard(this, this.sent, this.statements, this.claimant, true);
	}

	/** Return the time since which the next claim looks for {@link OlderWrites}. */
	private OptionalLong since() {
		return this.holding ? OptionalLong.empty() : since(this.claimant);
	}

	private static OptionalLong since(@Nullable Claimant claimant) {
		return (claimant != null) ? claimant.uncommittedSince() : OptionalLong.empty();
	}

	@Override
	public FencingGuard forSenders() {
		return this.senders;
	}

	@Override
	public void claim(String resource, FencingToken token) {
		claim(resource, token, Admission.PLAIN);
	}

	@Override
	public void claim(String resource, FencingToken token, Admission admission) {
		if (joinsCurrentTransaction()) {
			compareSnapshot();
			this.claims.claimInTransaction(begin(resource, token), false, this.statements, since());
			return;
		}
		boolean connected = TransactionSynchronizationManager.getResource(this.dataSource) instanceof ConnectionHolder;
		if (isInReadOnlyTransaction()) {
			throw TransactionReports.readOnly().underLock(resource).refusal();
		}
		if (!connected && admission.precedesAdvice() && Routing.isPossible(this.dataSource)) {
			admission.postpone(List.of(this.claims, this.sent, resource), () -> {
				// A transaction of the advice has claimed when it began, or cannot write
				if (!TransactionSynchronizationManager.hasResource(this.dataSource)) {
					claim(resource, token);
				}
			});
			if (!Routing.hasRoute(this.dataSource)) {
				return;
			}
		}
		this.claims.claimAndCommit(begin(resource, token), connected, this.statements, since());
	}

	/**
	 * Run the comparisons that claims have postponed. They would always pass once a
	 * repetition has written the token.
	 */
	private void compareSnapshot() {
		Snapshots.of(OpenTransaction.connection(this.dataSource)).ifPresent(Snapshots::runChecks);
	}

	/** Return whether the thread's transaction has kept its work despite an error. */
	boolean survives(SQLException error) {
		JdbcSession session = this.claims.table().session();
		SqlError kind = session.classify(error);
		return !session.dialect().has(SqlTrait.ABORTS_ON_ERROR)
				&& !session.dialect().hasRolledBack(session, kind, error.getErrorCode());
	}

	/** Return whether a claim would be refused as read-only. Does not connect. */
	boolean isInReadOnlyTransaction() {
		return TransactionState.current().isReadOnly() && TransactionSynchronizationManager.isActualTransactionActive()
				&& !TransactionState.current().isEnding()
				&& TransactionSynchronizationManager.getResource(this.dataSource) instanceof ConnectionHolder;
	}

	/** Describe a claim, and note that its row must be deleted one day. */
	private FenceClaim begin(String resource, FencingToken token) {
		FenceClaim claim = describe(resource, token);
		this.storing.accept(claim.key());
		return claim;
	}

	private FenceClaim describe(String resource, FencingToken token) {
		return new FenceClaim(resource, token, this.namespace, this.sent);
	}

	@Override
	public Runnable claimInTransaction(String resource, FencingToken token, boolean hasRead) {
		return new ClaimRepetition(openClaim(resource, token, hasRead));
	}

	@Override
	public OpenClaim openClaim(String resource, FencingToken token, boolean hasRead) {
		return openClaim(resource, token, this.claimant,
				this.claims.claimWithWitness(begin(resource, token), hasRead, this.statements, since()));
	}

	@Override
	public @Nullable OpenClaim claimAndCheckCommits(String resource, FencingToken token) {
		Witness witness = this.claims.claimAndCheck(begin(resource, token), this.statements);
		return (witness != null) ? openClaim(resource, token, this.claimant, witness) : null;
	}

	@Override
	public @Nullable JointGuard jointly() {
		return this.claims.claimsJointly() ? new Joint() : null;
	}

	@Override
	public ClaimWait waitBeforeBegin() {
		Duration timeout = this.claims.timeoutInTransaction();
		return (resource, token, lease) -> this.claims.awaitBeforeBegin(describe(resource, token), timeout, lease);
	}

	private OpenClaim openClaim(String resource, FencingToken token, @Nullable Claimant claimant, Witness witness) {
		JdbcSession session = this.claims.table().session();
		// A claim that has put off its comparison leaves the token to its repetition
		boolean unwritten = session.withConnection(Snapshots::of).filter(Snapshots::hasPendingCheck).isPresent();
		Connection own = OpenTransaction.connection(this.dataSource);
		WitnessedClaim open = new WitnessedClaim(own, witness, session,
				(connection) -> this.claims.claimOn(connection, begin(resource, token), since(claimant)),
				unwritten ? null : OpenTransaction.mark(this.dataSource), ConnectionHistory.watchSetbacks(own));
		return this.claims.stale().map((stale) -> stale.terminable(open, describe(resource, token))).orElse(open);
	}

	@Override
	public Object currentTransaction() {
		return Objects.requireNonNullElseGet(TransactionSynchronizationManager.getResource(this.dataSource),
				Object::new);
	}

	@Override
	public void claimAfterRollback(String resource, FencingToken token) {
		try {
			claimOnSameConnection(resource, token);
		}
		catch (DataAccessException | LockUnavailableException ex) {
			// A holder that has been taken over would wait for its successor
			if (!isDisconnected(ex) || this.claimant == null || !this.claimant.isConfirmed()) {
				throw ex;
			}
			this.claims.claimOnSpareConnection(begin(resource, token), this.statements, since());
		}
	}

	private boolean isDisconnected(RuntimeException error) {
		return LostTransactions.isDisconnection(error) || OpenTransaction.isClosed(this.dataSource);
	}

	private void claimOnSameConnection(String resource, FencingToken token) {
		if (!OpenTransaction.hasCompleted(this.dataSource) || withConnection(Connection::getAutoCommit)) {
			claim(resource, token);
			return;
		}
		// Callers that wait for the lock may have all other connections
		withConnection((connection) -> {
			try {
				// The data source would apply the timeout of the completed transaction
				this.claims.claimOn(new SingleConnectionDataSource(OpenTransaction.connection(this.dataSource), true),
						begin(resource, token), since());
				connection.commit();
				return true;
			}
			finally {
				connection.rollback();
			}
		});
	}

	/** Return whether this guard is that of a data source. */
	boolean guards(DataSource other) {
		return TransactionSynchronizationUtils.unwrapResourceIfNecessary(this.dataSource)
			.equals(TransactionSynchronizationUtils.unwrapResourceIfNecessary(other));
	}

	/** Claim in the open transaction of a connection. */
	void claimOn(Connection connection, String resource, FencingToken token) {
		this.claims.claimOn(new SingleConnectionDataSource(connection, true), begin(resource, token), since());
	}

	@Override
	public void recordCommit(String resource, FencingToken token) {
		// The main row has checked the origin of the token
		this.claims.claimOn(this.dataSource, this.senders.begin(InnerCommits.of(resource), token),
				OptionalLong.empty());
	}

	@Override
	public void checkCommits(String resource, FencingToken token) {
		FenceTable found = this.claims.table();
		this.claims.use(found, () -> {
			if (found.hasNewer(innerCommit(resource, token))) {
				recordCommit(resource, token); // explains the refusal
			}
		});
	}

	private FenceClaim innerCommit(String resource, FencingToken token) {
		return new FenceClaim(InnerCommits.of(resource), token, this.namespace, true);
	}

	@Override
	public boolean commitTrailingWrites(SortedMap<String, FencingToken> tokens) {
		return commitTrailingWrites(tokens, (resource) -> OptionalLong.empty());
	}

	@Override
	public boolean commitTrailingWrites(SortedMap<String, FencingToken> tokens, Function<String, OptionalLong> since) {
		return TrailingWrites.commit(this.dataSource, this.tables,
				tokens.isEmpty() ? null : (transaction) -> tokens.forEach((resource, token) -> this.claims
					.claimOn(transaction, begin(resource, token), since.apply(resource))));
	}

	/**
	 * Return whether a transaction that can write is open on the data source. Inside a
	 * method with {@code joinTransaction = false}, that of its caller does not count.
	 */
	@Override
	public boolean joinsCurrentTransaction() {
		// Two managers of one data source can use the same connection
		return TransactionState.current().isOpen() && (!TransactionState.current().isLeftToCaller(this.dataSource)
				|| OpenTransaction.isCurrent(this.dataSource)) && OpenTransaction.canWrite(this.dataSource);
	}

	/**
	 * With PostgreSQL and H2 at REPEATABLE_READ and above, the claim fixes the data that
	 * the transaction reads before it waits for an older holder. MySQL and MariaDB fix
	 * that data with the first query after the claim, unless the transaction has begun
	 * with a snapshot.
	 */
	@Override
	public boolean readsAfterClaim() {
		JdbcSession session = this.claims.table().session();
		return session.dialect().has(SqlTrait.SNAPSHOT_AT_FIRST_READ)
				? !(joinsCurrentTransaction() && session.dialect().mayHaveStaleSnapshot(session))
				: !session.keepsSnapshot();
	}

	/**
	 * H2, MySQL and MariaDB roll back the whole transaction at a deadlock, but accept
	 * further statements. PostgreSQL does not.
	 */
	@Override
	public boolean keepsFirstClaim() {
		return this.claims.table().session().dialect().has(SqlTrait.ABORTS_ON_ERROR);
	}

	@Override
	public boolean supportsProbe() {
		return Routing.hasRoute(this.dataSource);
	}

	/**
	 * As {@link #withConnection}, but binds no connection to the transaction of another
	 * database.
	 */
	private <T> T inspect(ConnectionCallback<T> callback) {
		if (TransactionSynchronizationManager.hasResource(this.dataSource)) {
			return withConnection(callback);
		}
		return RequestCommits.ignoring(() -> {
			try (Connection connection = this.dataSource.getConnection()) {
				return Objects.requireNonNull(callback.doInConnection(connection));
			}
			catch (SQLException ex) {
				throw new CannotGetJdbcConnectionException("There is no usable connection: " + ex.getMessage(), ex);
			}
		});
	}

	private <T> T withConnection(ConnectionCallback<T> callback) {
		return JdbcSession.withConnection(new JdbcTemplate(this.dataSource), callback);
	}

	/** Explain that the table is missing, and how to create it. Asks the database. */
	String describeMissingTable() {
		return "The table %s is missing: nothing stores the newest token. %s"
			.formatted(TableKind.FENCE.name(this.tables), TableKind.creationRemedy(List.of(TableKind.FENCE),
					inspect((connection) -> JdbcSession.database(connection, this.tables))));
	}

	/** Return whether the table exists. Does not affect an open transaction. */
	public boolean hasTable() {
		return inspect((connection) -> this.claims.table(new SingleConnectionDataSource(connection, true)).exists());
	}

	/** Return whether another guard uses the same table, even through another pool. */
	boolean guardsSameDatabaseAs(JdbcGuard other) {
		ConnectionCallback<String> location = (
				connection) -> connection.getMetaData().getURL().replaceFirst("[?;].*", "") + " "
						+ connection.getCatalog() + " " + connection.getSchema();
		return this.dataSource.equals(other.dataSource) || inspect(location).equals(other.inspect(location));
	}

	private final class Joint implements JointGuard {

		@Override
		public List<OpenClaim> openClaims(List<Member> members, boolean hasRead) {
			Witness witness = JdbcGuard.this.claims.claimJointly(beginAll(members), claimants(members), hasRead);
			return (witness == null) ? List.of()
					: members.stream()
						.map((member) -> openClaim(member.resource(), member.token(), member.claimant(), witness))
						.toList();
		}

		@Override
		public boolean repeat(List<Member> members) {
			if (!joinsCurrentTransaction()) {
				return false;
			}
			compareSnapshot();
			return JdbcGuard.this.claims.repeatJointly(beginAll(members), claimants(members));
		}

		@Override
		public boolean hasNewerCommits(List<Member> members) {
			JointTable records = new JointTable(JdbcGuard.this.claims.table(),
					members.stream().map((member) -> innerCommit(member.resource(), member.token())).toList());
			AtomicBoolean found = new AtomicBoolean();
			JdbcGuard.this.claims.use(records.table(), () -> found.set(records.hasNewer()));
			return found.get();
		}

		private List<FenceClaim> beginAll(List<Member> members) {
			return members.stream().map((member) -> begin(member.resource(), member.token())).toList();
		}

		private static List<Claimant> claimants(List<Member> members) {
			return members.stream().map(Member::claimant).toList();
		}

	}

}
