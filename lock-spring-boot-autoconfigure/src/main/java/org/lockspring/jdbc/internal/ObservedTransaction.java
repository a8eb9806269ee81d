package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.TransactionReports;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.transaction.TransactionStatus;

/**
 * Follows the transactions of one {@link FencedConnection}, and applies two rules:
 * <ul>
 * <li>A write under a CORRECTNESS lock commits only with a claim. The fence checks the
 * commits of Spring's managers, and this class all others.</li>
 * <li>No query under an EFFICIENCY lock reads an older snapshot.</li>
 * </ul>
 * It never ends a transaction of the application, which only gets an exception.
 */
final class ObservedTransaction {

	private static final String DEADLOCK = "40001";

	private final Connection target;

	private final Supplier<ConnectionRules> rules;

	private final ObservedSnapshot snapshot;

	/** The leases under which the open transaction has written. */
	private final Set<ManagedLease> writers = new LinkedHashSet<>(0);

	/** The leases of the last write, which is often one of many. */
	private List<LockLease> lastLeases = List.of();

	/** Whether SQL has begun a transaction, which the driver may not know. */
	private boolean begun;

	/** Whether SQL may have turned auto-commit off, which the driver may not know. */
	private boolean modeChanged;

	/** Whether auto-commit was turned off here, so that the commit will come here too. */
	private boolean turnedOff;

	/** A transaction of Spring that goes on after a commit or rollback by hand. */
	private @Nullable TransactionStatus interrupted;

	private boolean refused;

	ObservedTransaction(Connection target, Supplier<ConnectionRules> rules) {
		this.target = target;
		this.rules = rules;
		this.snapshot = new ObservedSnapshot(target);
	}

	ObservedSnapshot snapshot() {
		return this.snapshot;
	}

	/** Without a lock, only the first query of a transaction is read to its end. */
	SqlKind classify(String sql) throws SQLException {
		return SqlKind.of(sql, !CurrentLock.leases().isEmpty() || (!this.snapshot.isTaken() && isOpen()));
	}

	private boolean isOpen() throws SQLException {
		return this.begun || !this.target.getAutoCommit();
	}

	/** Run a statement of the application. */
	@Nullable Object execute(SqlKind kind, Statement statement, DriverCall call) throws Throwable {
		this.snapshot.before(kind);
		List<LockLease> leases = CurrentLock.leases();
		if (leases.isEmpty()) {
			return observe(kind, call);
		}
		if (kind.reads()) {
			checkRead(kind, leases);
		}
		if (kind.writes() && leases.stream().anyMatch(ObservedTransaction::needsClaim) && rules().hasGuards()) {
			boolean open = isOpen();
			if (kind == SqlKind.SCRIPT || !(open ? willSeeCommit() : !this.modeChanged)) {
				rules().report(ForeignTransactions.writesUnder(strongest(leases)));
			}
			else if (open) {
				noteWrite(leases);
			}
			else {
				// In a transaction, PostgreSQL would return a cursor, which the commit
				// closes
				statement.setFetchSize(0);
				return rules().runFenced(this.target, kind == SqlKind.WRITE, call);
			}
		}
		return observe(kind, call);
	}

	private void checkRead(SqlKind kind, List<LockLease> leases) throws SQLException {
		if (kind == SqlKind.QUERY) {
			this.snapshot.findNewer(leases)
				.ifPresent((lease) -> rules().report(TransactionReports.oldSnapshot(lease, "runs a query")));
		}
		if (!isOpen() || TransactionState.current().isReadOnly()) {
			rules().checkRead(strongest(leases), this.target);
		}
	}

	/** The commit of @DSTransactional, for one, does not pass through the wrapper. */
	private boolean willSeeCommit() {
		return this.begun || this.turnedOff || TransactionState.current().isFollowed();
	}

	@SuppressWarnings("ReferenceEquality") // the list is kept until a lease changes
	private void noteWrite(List<LockLease> leases) {
		if (leases != this.lastLeases) {
			boolean inCallback = TransactionState.current().isCompleted();
			leases.stream()
				.filter(ObservedTransaction::needsClaim)
				.map(ManagedLease::of)
				.filter((lease) -> !(inCallback && rules().isCoveredByOuter(lease)))
				.forEach(this.writers::add);
			this.lastLeases = leases;
		}
	}

	private static boolean needsClaim(LockLease lease) {
		return lease.mode() == LockMode.CORRECTNESS && ManagedLease.of(lease).isFromStore();
	}

	private static LockLease strongest(List<LockLease> leases) {
		return leases.stream()
			.filter((lease) -> lease.mode() == LockMode.CORRECTNESS)
			.findFirst()
			.orElse(leases.get(0));
	}

	/** Run any statement, and note its effect. */
	@Nullable Object observe(SqlKind kind, DriverCall call) throws Throwable {
		if (kind == SqlKind.COMMIT || kind == SqlKind.ROLLBACK) {
			return end(kind == SqlKind.COMMIT, call);
		}
		if (kind.controls()) {
			// Their options, such as a snapshot, are not read
			this.snapshot.loseSight();
		}
		boolean open = isOpen();
		long begin = (open && !this.snapshot.isTaken()) ? System.nanoTime() : 0;
		try {
			Object result = call.run();
			this.begun |= kind == SqlKind.BEGIN;
			this.modeChanged |= kind != SqlKind.BEGIN && kind.controls() && !open;
			if (open) {
				this.snapshot.after(kind, begin);
			}
			return result;
		}
		catch (SQLException ex) {
			if (DEADLOCK.equals(ex.getSQLState())) {
				this.snapshot.transactionEnded();
			}
			throw ex;
		}
	}

	@Nullable Object setAutoCommit(boolean on, DriverCall call) throws Throwable {
		Object result = on ? end(true, call) : call.run();
		this.turnedOff = !on;
		return result;
	}

	/** Run a call that commits or rolls back, if a transaction is open. */
	@Nullable Object end(boolean commits, DriverCall call) throws Throwable {
		if (commits && !this.writers.isEmpty() && !isCheckedByFence()) {
			this.refused = true;
			rules().claimBeforeCommit(this.target, List.copyOf(this.writers));
		}
		try {
			return call.run();
		}
		finally {
			forgetWrites();
			this.snapshot.transactionEnded();
			this.begun = false;
			TransactionState state = TransactionState.current();
			this.interrupted = state.isOpen() ? state.status().orElse(null) : null;
		}
	}

	/** On PostgreSQL, the fence relies on a claim that an end by hand has undone. */
	private boolean isCheckedByFence() {
		TransactionState state = TransactionState.current();
		return state.isEnding() && !state.isCompleted()
				&& state.status().filter((status) -> status.equals(this.interrupted)).isEmpty();
	}

	void forgetWrites() {
		this.writers.clear();
		this.lastLeases = List.of();
		this.refused = false;
	}

	/** Not every pool discards the open writes of a connection that returns. */
	void closing() {
		try {
			if (this.refused && !this.target.isClosed() && !this.target.getAutoCommit()) {
				this.target.rollback();
			}
		}
		catch (SQLException ex) {
			LostTransactions.close(this.target, ex);
		}
	}

	private ConnectionRules rules() {
		return this.rules.get();
	}

}
