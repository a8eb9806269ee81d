package org.lockspring.jdbc.internal.transaction;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLostException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.backend.TransactionLocks.Call;
import org.lockspring.backend.TransactionLocks.Section;
import org.lockspring.core.internal.hook.EarlyRefresh;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.DatabaseAssumptions;
import org.lockspring.jdbc.internal.RoutedDatabases;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.internal.Housekeeping;
import org.lockspring.transaction.internal.OldSnapshots;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Locks that are rows of the table {@code lock_entry}. The first statement of the
 * application's own transaction locks the row, and the database keeps it locked until the
 * transaction ends. A holder that stalls blocks the others, and nobody can overtake it.
 * <p>
 * The transaction has the attributes that the locked method declares, and the method
 * joins it. Without a declaration, it is an ordinary transaction.
 * <p>
 * Callers without a connection queue in the process, so that only one of them waits in
 * the database for each lock. An interrupt ends the wait, in the database within 1.5 s.
 * <p>
 * Supports the databases that have a {@link org.lockspring.sql.SqlDialect}. Does not
 * support JTA transactions. On H2 at REPEATABLE_READ, a transaction that has read data
 * before it acquires a lock continues to see the old data. On H2, a token can also be
 * smaller than that of an earlier holder whose transaction was rolled back, so do not use
 * it for other resources there.
 *
 * @since 0.1.0
 */
public final class JdbcTransactionLocks implements TransactionLocks, AutoCloseable, AopInfrastructureBean {

	private final DataSource dataSource;

	private final DeclaredTransactions transactions;

	private final LockTables tables;

	private final AtomicReference<@Nullable LockRows> rows = new AtomicReference<>();

	private final RoutedDatabases<Database> databases;

	/** For a routing data source that chooses only once the transaction begins. */
	private final Database unrouted;

	private final AutoCommitDataSource autoCommit;

	private final Housekeeping housekeeping;

	private final Reporter reporter;

	/**
	 * Create the locks. Does not connect.
	 * @param dataSource the database, the same object that its transaction manager has
	 * @param beanFactory contains the transaction manager, and the attributes that
	 * methods declare
	 * @param retention how long the row of a lock remains after its last use, above zero
	 */
	public JdbcTransactionLocks(DataSource dataSource, BeanFactory beanFactory, Duration retention, Reporter reporter) {
		this(dataSource, LockTables.DEFAULT, UnaryOperator.identity(), beanFactory, retention, reporter);
	}

	/**
	 * Create the locks with another table or dialect. Does not connect.
	 * @param dataSource as in the other constructor
	 * @param tables the name of the table, and the dialects
	 * @param connections maps the data source, or the one that it routes to, to another
	 * pool for the same database, which this object closes. On MySQL and MariaDB, that
	 * pool creates the rows that open transactions lock. If it returns its argument,
	 * transactions insert their rows themselves, and a rollback can delay other keys
	 * @param beanFactory as in the other constructor
	 * @param retention as in the other constructor
	 */
	public JdbcTransactionLocks(DataSource dataSource, LockTables tables, UnaryOperator<DataSource> connections,
			BeanFactory beanFactory, Duration retention, Reporter reporter) {
		this.dataSource = dataSource;
		this.transactions = new DeclaredTransactions(dataSource, tables, beanFactory,
				"lock.correctness.backend is 'transaction', so the method's own transaction holds its lock", reporter);
		this.tables = tables;
		this.reporter = reporter;
		this.databases = new RoutedDatabases<>(dataSource, connections,
				(target, own) -> new Database(new KnownRows(target, own, tables), new RowQueues()));
		this.autoCommit = new AutoCommitDataSource(dataSource, Duration.ofSeconds(5), tables);
		this.unrouted = new Database(new KnownRows(dataSource, dataSource, tables), new RowQueues());
		this.housekeeping = new Housekeeping(
				() -> this.databases.all().forEach((database) -> database.rows().deleteOld(retention)));
	}

	@Override
	public void validate(LockRequest request) {
		if (!request.minHold().isZero()) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"it has a minHold, but the lock of a transaction (lock.correctness.backend) ends with it",
					"Remove minHold, or set the property to another backend");
		}
	}

	@Override
	public void validate(Call call) {
		this.transactions.requireTransaction(call);
		this.transactions.validate(call);
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * If the database refuses the lock because the transaction's snapshot is too old, or
	 * because of a deadlock, the transaction begins again. The critical section has not
	 * run yet. A transaction that was open before cannot begin again, so its caller
	 * receives the exception. Without any lock, only the transaction runs.
	 * @throws InvalidLockDefinitionException if the open transaction is read-only, or
	 * uses another data source
	 * @throws LockUnavailableException if the database does not execute the statement,
	 * for example because the table is missing
	 * @throws LockLostException if the transaction has lost the lock before its commit,
	 * which only a caught deadlock exception can cause. Nothing is committed
	 */
	@Override
	public <T extends @Nullable Object> T execute(@Nullable Call call, SortedMap<String, LockRequest> locks,
			Section<T> section) throws Throwable {
		if (call != null) {
			this.transactions.requireTransaction(call);
		}
		if (locks.isEmpty()) {
			return this.transactions.run(call, List::of, section);
		}
		locks.values().forEach(this::validate);
		this.housekeeping.begin();
		Database database = (!this.databases.isRouting() || this.databases.hasRoute()) ? this.databases.current()
				: this.unrouted;
		RowAcquisition acquisition = new RowAcquisition(locks, this.dataSource, this::rows, database.rows(),
				database.queues(), this.transactions::returnConnections);
		return acquisition.run(EarlyRefresh.of(section).orElse(null),
				() -> this.transactions.run(call, () -> lock(acquisition, locks), section));
	}

	private List<FencingToken> lock(RowAcquisition acquisition, SortedMap<String, LockRequest> locks) {
		try {
			return acquisition.lock();
		}
		catch (NotLockedException ex) {
			if (!ex.isFirst() && ex.reason() instanceof TransactionConflict conflict) {
				OldSnapshots.report(this.reporter, TransactionSynchronizationManager.getCurrentTransactionName(),
						locks.values().iterator().next(), conflict);
			}
			throw ex;
		}
	}

	/**
	 * Takes no monitor: its owner could wait for a connection that another caller has.
	 */
	private LockRows rows() {
		if (this.rows.get() == null) {
			this.rows.compareAndSet(null, new LockRows(this.dataSource, this.tables));
		}
		return Objects.requireNonNull(this.rows.get());
	}

	Housekeeping housekeeping() {
		return this.housekeeping;
	}

	/**
	 * Return what the locks assume of the database. Asks it.
	 * @return the assumptions, most important first
	 */
	public List<Assumption> assumptions() {
		return Stream
			.concat(DatabaseAssumptions.untested(() -> this.autoCommit),
					Stream.of(DatabaseAssumptions.idleTimeout(this.autoCommit)))
			.toList();
	}

	/**
	 * Check that the table exists.
	 * @throws LockUnavailableException if it does not exist or cannot be used
	 * @throws DataAccessException if the database does not answer
	 */
	public void requireTable() {
		rows().require();
	}

	/**
	 * Stop deleting old rows, and close the pools that were created for the locks. Waits
	 * up to 1 s for a deletion that is running.
	 */
	@Override
	public void close() {
		this.housekeeping.close();
		this.databases.closePools();
	}

	private record Database(KnownRows rows, RowQueues queues) {
	}

}
