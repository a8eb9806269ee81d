package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Assumption;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.InnerCommits;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Guards a database. The table {@code lock_fence} contains the newest token of every
 * resource, and a claim is part of the transaction whose writes it guards.
 * <p>
 * A claim joins the transaction that is open on the data source. Its row lock blocks the
 * claims of newer holders until that transaction ends. Without a transaction, a claim
 * commits at once: it waits for the open transactions of older holders, and remembers the
 * token. A read-only transaction cannot claim, and a second connection beside it could
 * exhaust the pool. A claim inside a read-only transaction is therefore refused.
 * <p>
 * Supports PostgreSQL, MySQL, MariaDB and H2. A claim does not join a JTA transaction.
 *
 * @since 0.1.0
 */
public final class JdbcFencingGuard implements FencingGuard, AutoCloseable, AopInfrastructureBean {

	/**
	 * The default time for which the row of a lock remains after its last use.
	 */
	public static final Duration DEFAULT_RETENTION = Duration.ofDays(7);

	private final DataSource dataSource;

	private final String namespace;

	private final Duration claimTimeout;

	/** The table in the transactions of the application. */
	private final SingletonSupplier<FenceTable> table;

	private final OwnerColumn owners;

	private final AutoCommitDataSource autoCommit;

	private final LockHousekeeping housekeeping;

	/** The guard for the tokens of senders, which may be this one. */
	private final JdbcFencingGuard senders;

	/**
	 * Create a guard with the {@link #DEFAULT_RETENTION}. Does not connect.
	 * @param dataSource the database, the same object that its transaction manager has
	 * @param namespace the origin of the tokens
	 * @param claimTimeout how long a claim may wait for the transactions of older holders
	 * @deprecated in favor of
	 * {@link #JdbcFencingGuard(DataSource, String, Duration, Duration)}
	 */
	@Deprecated(since = "0.1.0")
	public JdbcFencingGuard(DataSource dataSource, String namespace, Duration claimTimeout) {
		this(dataSource, namespace, claimTimeout, DEFAULT_RETENTION);
	}

	/**
	 * Create a guard. Does not connect.
	 * @param dataSource the database, the same object that its transaction manager has
	 * @param namespace the origin of the tokens, for example the backend's name:
	 * printable ASCII, at most 64 characters. Tokens of another origin are refused
	 * @param claimTimeout how long a claim may wait for the transactions of older
	 * holders, above zero, rounded up to seconds. The timeout of a joined transaction
	 * replaces it
	 * @param retention how long the row of a lock remains after its last use, at least 1
	 * s. It must be longer than any holder can stall: without the row, the guard would
	 * accept the old token of a stalled holder
	 */
	public JdbcFencingGuard(DataSource dataSource, String namespace, Duration claimTimeout, Duration retention) {
		if (!namespace.matches("[!-~]{1,64}")) {
			throw new InvalidLockDefinitionException("The namespace of the fencing guard",
					"'" + namespace + "' is not 1 to 64 characters of printable ASCII", "Use the name of a backend");
		}
		if (claimTimeout.isNegative() || claimTimeout.isZero()) {
			throw new InvalidLockDefinitionException("lock.fencing.claim-timeout", claimTimeout + " is not above zero",
					"Set it to the longest transaction under a lock, for example 10s");
		}
		if (retention.toSeconds() < 1) {
			throw new InvalidLockDefinitionException("lock.fencing.jdbc.retention", retention + " is below one second",
					"Set it to more than any holder can stall, for example 7d");
		}
		this.dataSource = (dataSource instanceof TransactionAwareDataSourceProxy proxy)
				? Objects.requireNonNull(proxy.getTargetDataSource()) : dataSource;
		this.namespace = namespace;
		this.claimTimeout = claimTimeout;
		this.table = SingletonSupplier.of(() -> table(this.dataSource));
		this.autoCommit = new AutoCommitDataSource(this.dataSource, claimTimeout);
		this.housekeeping = new LockHousekeeping(() -> FenceTable.deleteOld(this.autoCommit, retention));
		this.owners = new OwnerColumn("lock_fence");
		this.senders = new JdbcFencingGuard(this);
	}

	private JdbcFencingGuard(JdbcFencingGuard local) {
		this.dataSource = local.dataSource;
		this.namespace = local.namespace;
		this.claimTimeout = local.claimTimeout;
		this.table = SingletonSupplier.of(() -> table(local.dataSource));
		this.autoCommit = local.autoCommit;
		this.housekeeping = local.housekeeping;
		this.owners = local.owners;
		this.senders = this;
	}

	@Override
	public JdbcFencingGuard forSenders() {
		return this.senders;
	}

	/**
	 * {@inheritDoc}
	 * @throws InvalidLockDefinitionException in a read-only transaction, or if the
	 * database is not supported
	 * @throws LockUnavailableException if the claim had to wait longer than the timeout,
	 * the database does not answer, or the table is missing
	 * @throws DataAccessException if the database has ended the joined transaction
	 * because of a deadlock or a serialization failure. Retry the whole transaction
	 */
	@Override
	public void claim(String resource, FencingToken token) {
		if (joinsCurrentTransaction()) {
			claimInTransaction(this.dataSource, resource, token, false);
			return;
		}
		boolean connected = TransactionSynchronizationManager.getResource(this.dataSource) instanceof ConnectionHolder;
		if (isInReadOnlyTransaction()) {
			throw new InvalidLockDefinitionException("Lock '" + resource + "'",
					"it is acquired inside the read-only transaction '"
							+ TransactionSynchronizationManager.getCurrentTransactionName()
							+ "', which cannot claim a fencing token",
					"Acquire the lock before that transaction begins, or remove readOnly = true");
		}
		this.housekeeping.begin();
		try {
			// A second connection for each caller could exhaust the pool
			if (connected && withConnection(Connection::getAutoCommit)) {
				this.autoCommit.retry(() -> claimAndCommit(this.dataSource, resource, token));
			}
			else {
				this.autoCommit.callRepeatable((dialect) -> claimAndCommit(this.autoCommit, resource, token));
			}
		}
		catch (DataAccessException ex) {
			throw LockFailure.isConcurrent(ex) ? timedOut(resource, ex) : new LockUnavailableException(
					"The fencing guard cannot claim '%s' in its database: %s".formatted(resource, ex.getMessage()), ex,
					true);
		}
	}

	/**
	 * Return whether the thread uses the database in a read-only transaction. Does not
	 * connect.
	 * @return whether {@link #claim} would be refused for that reason
	 */
	public boolean isInReadOnlyTransaction() {
		return TransactionSynchronizationManager.isCurrentTransactionReadOnly()
				&& TransactionSynchronizationManager.isActualTransactionActive()
				&& TransactionSynchronizationManager.getResource(this.dataSource) instanceof ConnectionHolder;
	}

	private boolean claimAndCommit(DataSource connections, String resource, FencingToken token) {
		use(connections, (table) -> table.claim(resource, token, true));
		return true;
	}

	@Override
	public Runnable claimInTransaction(String resource, FencingToken token, boolean hasRead) {
		claimInTransaction(this.dataSource, resource, token, hasRead);
		Connection connection = OpenTransaction.connection(this.dataSource);
		return () -> claimInTransaction(new SingleConnectionDataSource(unwrap(connection), true), resource, token,
				false);
	}

	@Override
	public Object currentTransaction() {
		return Objects.requireNonNullElseGet(TransactionSynchronizationManager.getResource(this.dataSource),
				Object::new);
	}

	@Override
	public void claimAfterRollback(String resource, FencingToken token) {
		if (!OpenTransaction.hasCompleted(this.dataSource) || withConnection(Connection::getAutoCommit)) {
			claim(resource, token);
			return;
		}
		// Callers that wait for the lock may have all other connections
		withConnection((connection) -> {
			try {
				// The data source would apply the timeout of the completed transaction
				claimInTransaction(new SingleConnectionDataSource(OpenTransaction.connection(this.dataSource), true),
						resource, token, false);
				connection.commit();
				return true;
			}
			finally {
				connection.rollback();
			}
		});
	}

	@Override
	public void recordCommit(String resource, FencingToken token) {
		// The main row has checked the origin of the token
		this.senders.claimInTransaction(this.dataSource, InnerCommits.of(resource), token, false);
	}

	@Override
	public void checkCommits(String resource, FencingToken token) {
		if (this.table.obtain().hasNewer(InnerCommits.of(resource), token)) {
			recordCommit(resource, token); // explains the refusal
		}
	}

	@Override
	public boolean commitTrailingWrites(SortedMap<String, FencingToken> tokens) {
		return TrailingWrites.commit(this.dataSource, tokens.isEmpty() ? null : (transaction) -> tokens
			.forEach((resource, token) -> claimInTransaction(transaction, resource, token, false)));
	}

	/**
	 * Return the driver's connection, which two threads can use, unlike the pool's
	 * wrapper.
	 */
	private static Connection unwrap(Connection connection) {
		return ThrowingSupplier.of(() -> DataSourceUtils.getTargetConnection(connection).unwrap(Connection.class))
			.get();
	}

	/**
	 * Return whether a transaction that can write is open on the data source.
	 */
	@Override
	public boolean joinsCurrentTransaction() {
		return OpenTransaction.canWrite(this.dataSource);
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * With PostgreSQL and H2 at REPEATABLE_READ and above, the claim fixes the data that
	 * the transaction reads before it waits for an older holder. MySQL and MariaDB fix
	 * that data with the first query after the claim.
	 */
	@Override
	public boolean readsAfterClaim() {
		return this.table.obtain().dialect() == JdbcDialect.MYSQL || withConnection(
				(connection) -> connection.getTransactionIsolation() <= Connection.TRANSACTION_READ_COMMITTED);
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * H2, MySQL and MariaDB roll back the whole transaction at a deadlock, but accept
	 * further statements. PostgreSQL does not.
	 */
	@Override
	public boolean keepsFirstClaim() {
		return this.table.obtain().dialect() == JdbcDialect.POSTGRESQL;
	}

	@Override
	public boolean supportsProbe() {
		return AutoCommitDataSource.hasRoute(this.dataSource);
	}

	/**
	 * As {@link #withConnection}, but binds no connection to the transaction of another
	 * database.
	 */
	private <T> T inspect(ConnectionCallback<T> callback) {
		if (TransactionSynchronizationManager.hasResource(this.dataSource)) {
			return withConnection(callback);
		}
		try (Connection connection = this.dataSource.getConnection()) {
			return Objects.requireNonNull(callback.doInConnection(connection));
		}
		catch (SQLException ex) {
			throw new CannotGetJdbcConnectionException("There is no usable connection: " + ex.getMessage(), ex);
		}
	}

	private <T> T withConnection(ConnectionCallback<T> callback) {
		return Objects.requireNonNull(new JdbcTemplate(this.dataSource).execute(callback));
	}

	/**
	 * Return the statement that creates the table in this database.
	 * @return SQL without a final semicolon
	 * @throws DataAccessException if the database does not answer
	 */
	public String createStatement() {
		return inspect(JdbcDialect::of).createStatement("fence");
	}

	/**
	 * Return whether the table exists. Does not affect an open transaction.
	 * @return whether {@code lock_fence} exists
	 * @throws DataAccessException if the database does not answer
	 */
	public boolean hasTable() {
		return inspect((connection) -> table(new SingleConnectionDataSource(connection, true)).exists());
	}

	/**
	 * Return whether another guard uses the same table, even through another pool.
	 * @param other another guard
	 * @return whether both have the same data source, or the same URL, catalog and schema
	 * @throws DataAccessException if a database does not answer
	 */
	public boolean guardsSameDatabaseAs(JdbcFencingGuard other) {
		ConnectionCallback<String> location = (
				connection) -> connection.getMetaData().getURL().replaceFirst("[?;].*", "") + " "
						+ connection.getCatalog() + " " + connection.getSchema();
		return this.dataSource.equals(other.dataSource) || inspect(location).equals(other.inspect(location));
	}

	/**
	 * Check that the table exists.
	 * @throws LockUnavailableException if it does not exist, or cannot be used
	 * @throws DataAccessException if the database does not answer
	 */
	public void requireTable() {
		use(this.dataSource, FenceTable::require);
	}

	/**
	 * Return what the guard rests on. Asks the database four times.
	 * @return the assumptions, most important first
	 */
	public List<Assumption> assumptions() {
		Assumption table = Assumption.unchecked("The table lock_fence can be used")
			.withRisk("locks for CORRECTNESS are not granted", "lock.fencing.jdbc.initialize-schema=always");
		try {
			requireTable();
			table = table.withEvidence(true, "");
		}
		catch (RuntimeException ex) {
			boolean missing = ex instanceof LockUnavailableException unavailable && !unavailable.isRetryable();
			table = table.withEvidence(missing ? Boolean.FALSE : null, String.valueOf(ex.getMessage()));
		}
		Assumption durability = DatabaseAssumptions.durability(this.autoCommit);
		return List.of(table, DatabaseAssumptions.isolation(this.autoCommit),
				durability.withRisk("the guard forgets a token, and accepts an older holder", durability.remedy()),
				DatabaseAssumptions.idleTimeout(this.autoCommit));
	}

	private void claimInTransaction(DataSource transaction, String resource, FencingToken token, boolean hasRead) {
		try {
			use(transaction, (table) -> table.claimInTransaction(resource, token, hasRead));
		}
		catch (QueryTimeoutException ex) {
			throw timedOut(resource, ex);
		}
	}

	private FenceTable table(DataSource connections) {
		JdbcTemplate jdbc = new JdbcTemplate(connections);
		FenceTable created = new FenceTable(jdbc, this.namespace, this.owners, equals(this.senders));
		// H2 would keep the timeout on the connection. Its own lock timeout ends a wait
		if (created.dialect() != JdbcDialect.H2) {
			jdbc.setQueryTimeout((int) Math.ceil(this.claimTimeout.toNanos() / 1e9));
		}
		return created;
	}

	private void use(DataSource connections, Consumer<FenceTable> statements) {
		FenceTable table = connections.equals(this.dataSource) ? this.table.obtain() : table(connections);
		try {
			statements.accept(table);
		}
		catch (BadSqlGrammarException ex) {
			throw new LockUnavailableException(("The table lock_fence, which remembers fencing tokens, %s. "
					+ "Set lock.fencing.jdbc.initialize-schema=always, or run: %s")
				.formatted(LockFailure.isMissingTable(ex.getSQLException()) ? "is missing"
						: "cannot be used: " + ex.getMessage(), table.dialect().createStatement("fence")),
					ex, false);
		}
	}

	private LockUnavailableException timedOut(String resource, DataAccessException cause) {
		return new LockUnavailableException(
				("'%s' could not be claimed within %d ms: another transaction that has claimed it is still open. If it "
						+ "sends an HTTP request and waits for this answer, send the request outside of the transaction. If "
						+ "its process has disappeared, it ends when the database notices. Limit that time by the database's "
						+ "timeout for idle transactions (PostgreSQL: idle_in_transaction_session_timeout)")
					.formatted(resource, this.claimTimeout.toMillis()),
				cause, true);
	}

	/**
	 * Stop deleting old rows. Waits up to 1 s for a deletion that is running.
	 */
	@Override
	public void close() {
		this.housekeeping.close();
	}

}
