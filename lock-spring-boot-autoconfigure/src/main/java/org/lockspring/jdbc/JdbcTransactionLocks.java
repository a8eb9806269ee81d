package org.lockspring.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLostException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.NotLockedException.Kind;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Locks that are rows of the table {@code lock_entry}. The first statement of the
 * application's own transaction locks the row, and the database keeps it locked until the
 * transaction ends. A holder that stalls blocks the others, and nobody can overtake it.
 * <p>
 * The transaction has the attributes that the locked method declares, and the method
 * joins it. Without a declaration, it is an ordinary transaction.
 * <p>
 * Supports PostgreSQL, MySQL, MariaDB and H2. MySQL and MariaDB round the wait time up to
 * seconds, and MySQL waits for one second at least. Does not support JTA transactions. On
 * H2 at REPEATABLE_READ, a transaction that has read data before it acquires a lock
 * continues to see the old data. On H2, a token can also be smaller than that of an
 * earlier holder whose transaction was rolled back, so do not use it for other resources
 * there.
 *
 * @since 0.1.0
 */
public final class JdbcTransactionLocks implements TransactionLocks, AutoCloseable, AopInfrastructureBean {

	private final DataSource dataSource;

	private final DeclaredTransactions transactions;

	private final SingletonSupplier<LockRows> rows;

	private final LockHousekeeping housekeeping;

	/**
	 * Create the locks. Does not connect.
	 * @param dataSource the database, the same object that its transaction manager has
	 * @param beanFactory contains the transaction manager, and the attributes that
	 * methods declare
	 * @param retention how long the row of a lock remains after its last use, above zero
	 */
	public JdbcTransactionLocks(DataSource dataSource, BeanFactory beanFactory, Duration retention) {
		this.dataSource = dataSource;
		this.transactions = new DeclaredTransactions(dataSource, beanFactory,
				"lock.correctness.backend is 'transaction', so the method's own transaction holds its lock");
		this.rows = SingletonSupplier.of(() -> new LockRows(dataSource));
		AutoCommitDataSource database = new AutoCommitDataSource(dataSource, Duration.ofSeconds(5));
		this.housekeeping = new LockHousekeeping(() -> LockTable.deleteOld(database, retention));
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
		this.transactions.validate(call);
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * If the database refuses the lock because the transaction's snapshot is too old, or
	 * because of a deadlock, the transaction begins again. The critical section has not
	 * run yet. A transaction that was open before cannot begin again, so its caller
	 * receives the exception.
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
		locks.values().forEach(this::validate);
		this.housekeeping.begin();
		long start = System.nanoTime();
		for (int attempts = 1; true; attempts++) {
			try {
				return this.transactions.run(call, () -> lock(locks, start), section);
			}
			catch (NotLockedException ex) {
				boolean waits = locks.values().stream().noneMatch((request) -> left(request, start).isZero());
				if (!ex.isRepeatable(waits, attempts) || Thread.currentThread().isInterrupted()) {
					throw ex.reason();
				}
			}
		}
	}

	private static Duration left(LockRequest request, long start) {
		Duration waitTime = Objects.requireNonNull(request.waitTime());
		Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
		return (waitTime.compareTo(elapsed) > 0) ? waitTime.minus(elapsed) : Duration.ZERO;
	}

	/** Acquire the locks in the current transaction. */
	private List<FencingToken> lock(SortedMap<String, LockRequest> locks, long start) {
		if (!OpenTransaction.canWrite(this.dataSource)) {
			throw new InvalidLockDefinitionException("Lock " + locks.values().iterator().next().description(),
					"the open transaction '" + TransactionSynchronizationManager.getCurrentTransactionName()
							+ "' cannot hold it: it is read-only, or it uses " + "another data source than the locks",
					"Acquire the lock before that transaction begins or in a new one, or set "
							+ "lock.fencing.jdbc.data-source to its DataSource bean");
		}
		boolean first = TransactionAspectSupport.currentTransactionStatus().isNewTransaction();
		List<FencingToken> tokens = new ArrayList<>();
		locks.forEach((name, request) -> {
			try {
				Duration wait = left(request, start);
				// Nothing can happen to the locks of a transaction that ends with them
				tokens.add(new FencingToken((first && !rows().canLoseLocks()) ? rows().lock(name, wait, false)
						: HeldRows.of(rows(), this.dataSource).lock(name, wait, !first)));
			}
			catch (DataAccessException ex) {
				throw notLocked(request, ex, first);
			}
		});
		return tokens;
	}

	private LockRows rows() {
		return this.rows.obtain();
	}

	private NotLockedException notLocked(LockRequest request, DataAccessException ex, boolean first) {
		if (!LockFailure.isConcurrent(ex)) {
			String failure = "Lock %s could not be acquired".formatted(request.description());
			return new NotLockedException((ex.getCause() instanceof SQLException cause)
					? LockFailure.translate(cause, failure, rows().dialect()) : ex, Kind.FAILED, first);
		}
		if (LockFailure.isConflict(ex)) {
			return new NotLockedException(ex, Kind.CONFLICT, first);
		}
		return new NotLockedException(new LockNotAcquiredException(
				"Lock %s is held elsewhere and was not obtained within %d ms".formatted(request.description(),
						Objects.requireNonNull(request.waitTime()).toMillis()),
				request.key(), null), Kind.BUSY, first);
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
	 * Stop deleting old rows. Waits up to 1 s for a deletion that is running.
	 */
	@Override
	public void close() {
		this.housekeeping.close();
	}

}
