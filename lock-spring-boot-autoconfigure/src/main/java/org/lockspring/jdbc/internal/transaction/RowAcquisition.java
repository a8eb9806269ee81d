package org.lockspring.jdbc.internal.transaction;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.EarlyRefresh;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.internal.LockFailure;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.jdbc.internal.RowBlockedException;
import org.lockspring.jdbc.internal.transaction.NotLockedException.Kind;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * One call of the backend 'transaction' until it has its locks. It may take several
 * transactions, and queues in the process between them.
 */
final class RowAcquisition {

	private final SortedMap<String, LockRequest> locks;

	private final DataSource dataSource;

	private final Supplier<LockRows> rows;

	private final KnownRows known;

	private final RowQueues queues;

	private final RowQueues.Ticket ticket;

	/** A caller with an open transaction may hold what those in the queue wait for. */
	private final boolean queuing = !TransactionSynchronizationManager.isActualTransactionActive();

	private final BooleanSupplier returnConnections;

	private final long start = System.nanoTime();

	/** Whether the caller keeps a connection anyway, and waits in the database. */
	private boolean connected;

	private int conflicts;

	/** Receives the tokens of the previous holders. */
	private Consumer<Map<String, Long>> predecessors = (tokens) -> {
	};

	/** The lock of the latest statement. */
	private String name;

	/** Whether that statement could wait. */
	private boolean waited;

	RowAcquisition(SortedMap<String, LockRequest> locks, DataSource dataSource, Supplier<LockRows> rows,
			KnownRows known, RowQueues queues, BooleanSupplier returnConnections) {
		this.returnConnections = returnConnections;
		this.locks = locks;
		this.dataSource = dataSource;
		this.rows = rows;
		this.known = known;
		this.queues = queues;
		this.ticket = queues.ticket();
		this.name = locks.firstKey();
	}

	/**
	 * Acquire the locks, and run the critical section.
	 * @param early the refresh of the caller's data; {@code null} if it keeps none
	 * @param transaction calls {@link #lock} and the critical section in a transaction
	 */
	<T extends @Nullable Object> T run(@Nullable EarlyRefresh early, CurrentLock.Callback<T, Throwable> transaction)
			throws Throwable {
		try {
			if (this.locks.size() == 1) {
				queue(this.name);
			}
			else {
				this.locks.keySet().stream().filter(this.queues::isWanted).findFirst().ifPresent(this::queue);
			}
			createRows();
			if (early != null) {
				refresh(early);
			}
			while (true) {
				try {
					return transaction.run();
				}
				catch (NotLockedException ex) {
					requireRepeatable(ex);
					if (ex.kind() == Kind.BUSY) {
						queue(this.name);
					}
				}
			}
		}
		finally {
			this.ticket.leave();
		}
	}

	/** Wait for a place. A caller that gets none in time still asks the database once. */
	private void queue(String name) {
		Duration left = left(name);
		if (!this.queuing || left.isZero()) {
			return;
		}
		try {
			// The caller that has the place may be waiting for this one's connection
			this.connected = !this.returnConnections.getAsBoolean();
			this.ticket.enter(name, this.connected ? Duration.ZERO : left);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw interrupted(name, ex);
		}
	}

	private void createRows() {
		this.known.use(this.name);
		boolean locksGaps;
		try {
			locksGaps = this.rows.get().locksGaps();
		}
		catch (DataAccessException ex) {
			return; // the transaction reports that there is no connection
		}
		if (locksGaps) {
			// A suspended transaction or a persistence context may have a connection too
			this.known.create(this.locks.keySet(),
					!this.queuing || TransactionSynchronizationManager.isSynchronizationActive()
							|| !TransactionSynchronizationManager.getResourceMap().isEmpty()
							|| CurrentLock.leases().stream().findAny().isPresent());
		}
	}

	/** Refresh before the transaction, unless another holder is sure to come first. */
	private void refresh(EarlyRefresh early) {
		try {
			if (this.queuing && !this.ticket.follows(this.name) && this.rows.get().takesSnapshotAtFirstRead()
					&& this.returnConnections.getAsBoolean()) {
				Map<String, Long> before = this.known.tokens(this.locks.keySet());
				if (early.run()) {
					this.predecessors = (tokens) -> early.setCurrent(tokens.equals(before));
				}
			}
		}
		catch (DataAccessException ex) {
			// The transaction reports what is wrong with the database
		}
	}

	private void requireRepeatable(NotLockedException ex) {
		boolean repeatable = ex.isFirst() && switch (ex.kind()) {
			case BUSY -> isStillWaiting();
			case CONFLICT -> !left(this.name).isZero() || ++this.conflicts < NotLockedException.MAX_CONFLICTS;
			case FAILED -> false;
		};
		if (!repeatable) {
			throw ex.reason();
		}
		if (Thread.currentThread().isInterrupted()) {
			throw interrupted(this.name, ex.reason());
		}
	}

	/** A short wait can elapse without a rival, so the last statement never waits. */
	private boolean isStillWaiting() {
		return this.waited || !left(this.name).isZero();
	}

	private Duration left(String name) {
		Duration left = waitTime(name).minusNanos(System.nanoTime() - this.start);
		return left.isNegative() ? Duration.ZERO : left;
	}

	private Duration waitTime(String name) {
		return Objects.requireNonNull(request(name).waitTime());
	}

	private LockRequest request(String name) {
		return Objects.requireNonNull(this.locks.get(name));
	}

	/** Acquire the locks in the current transaction. */
	List<FencingToken> lock() {
		if (!OpenTransaction.canWrite(this.dataSource)) {
			throw new InvalidLockDefinitionException("Lock " + request(this.locks.firstKey()).description(),
					"the open transaction '" + TransactionSynchronizationManager.getCurrentTransactionName()
							+ "' cannot hold it: it is read-only, or it uses another data source than the locks",
					"Acquire the lock before that transaction begins or in a new one, or set "
							+ "lock.fencing.jdbc.data-source to its DataSource bean");
		}
		boolean first = TransactionAspectSupport.currentTransactionStatus().isNewTransaction();
		LockRows table = this.rows.get();
		try {
			return lock(table, !first);
		}
		catch (DataAccessException ex) {
			throw notLocked(table, ex, first);
		}
	}

	private List<FencingToken> lock(LockRows table, boolean joined) {
		// Nothing can happen to the locks of a transaction that ends with them
		HeldRows held = (joined || table.canLoseLocks()) ? HeldRows.of(table, this.dataSource) : null;
		boolean checked = table.mayHaveStaleSnapshot(joined);
		SortedMap<String, FencingToken> tokens = new TreeMap<>();
		List<LockRows.Locked> locked = new ArrayList<>();
		for (String each : this.locks.keySet()) {
			this.name = each;
			Long token = (held != null) ? held.find(each) : null;
			if (token != null) {
				tokens.put(each, new FencingToken(token));
			}
			else {
				locked.add(await(table, joined));
			}
		}
		this.ticket.leave();
		this.predecessors
			.accept(locked.stream().collect(Collectors.toMap(LockRows.Locked::name, LockRows.Locked::token)));
		for (LockRows.Locked row : locked) {
			this.name = row.name();
			long token = table.token(row, joined, checked);
			tokens.put(row.name(), new FencingToken(token));
			if (held != null) {
				held.add(row.name(), token);
			}
		}
		return List.copyOf(tokens.values());
	}

	/**
	 * Lock a row. A new transaction begins again after each wait, and a joined one stays.
	 */
	private LockRows.Locked await(LockRows table, boolean joined) {
		while (true) {
			Duration wait = (!this.queuing || this.connected || this.ticket.hasPlace()) ? left(this.name)
					: Duration.ZERO;
			boolean busy = this.waited || this.ticket.follows(this.name);
			this.waited = !wait.isZero();
			try {
				LockRows.Locked row = table.lock(this.name, wait, joined, busy, this.known);
				this.waited = false;
				return row;
			}
			catch (DataAccessException ex) {
				if (!joined || kind(ex) != Kind.BUSY || !isStillWaiting()
						|| OpenTransaction.isRollbackOnly(this.dataSource)) {
					throw ex;
				}
				if (Thread.currentThread().isInterrupted()) {
					throw new NotLockedException(interrupted(this.name, ex), Kind.BUSY, false);
				}
			}
		}
	}

	private static Kind kind(DataAccessException ex) {
		if (ex instanceof RowBlockedException || ex instanceof QueryTimeoutException) {
			return Kind.BUSY;
		}
		return LockFailure.isConflict(ex) ? Kind.CONFLICT : Kind.FAILED;
	}

	private NotLockedException notLocked(LockRows table, DataAccessException ex, boolean first) {
		LockRequest request = request(this.name);
		Kind kind = kind(ex);
		return new NotLockedException(switch (kind) {
			case FAILED -> LockFailure.translate(ex, "Lock %s could not be acquired".formatted(request.description()),
					table.database());
			case CONFLICT -> ex;
			case BUSY -> new LockNotAcquiredException("Lock %s is held elsewhere and was not obtained within %d ms"
				.formatted(request.description(), waitTime(this.name).toMillis()), request.key(), null,
					request.busyMessage());
		}, kind, first);
	}

	private LockNotAcquiredException interrupted(String name, Throwable cause) {
		InterruptedException interrupt = new InterruptedException();
		return new LockNotAcquiredException("Interrupted while waiting for lock " + request(name).description(),
				(cause instanceof InterruptedException) ? cause : interrupt.initCause(cause));
	}

}
