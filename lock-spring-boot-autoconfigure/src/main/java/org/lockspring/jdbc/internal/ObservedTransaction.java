package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.report.Report;
import org.lockspring.sql.internal.PlainSql;
import org.lockspring.sql.internal.SqlEffect;
import org.lockspring.sql.internal.SqlKind;
import org.lockspring.sql.internal.SqlSyntax;
import org.lockspring.transaction.internal.EfficiencyLeases;
import org.lockspring.transaction.internal.TransactionReports;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.transaction.TransactionStatus;

/**
 * Follows the transactions of one {@link FencedConnection}, and applies two rules:
 * <ul>
 * <li>A write commits only with the claims of its CORRECTNESS locks, and under no lock
 * that is known to be lost. The fence checks the commits of Spring's managers, and this
 * class all others.</li>
 * <li>No query under an EFFICIENCY lock reads an older snapshot.</li>
 * </ul>
 */
final class ObservedTransaction {

	private static final String DEADLOCK = "40001";

	private final Connection target;

	private final Supplier<ConnectionRules> rules;

	private final ObservedSnapshot snapshot;

	private @Nullable SqlSyntax syntax;

	/** {@code null} while the open transaction has not written under a lock. */
	private @Nullable OpenWrites writes;

	private Begun begun = Begun.NO;

	/** Whether SQL has changed auto-commit, which the driver may not know. */
	private boolean modeChanged;

	/** Whether auto-commit was turned off here, so that the commit will come here too. */
	private boolean turnedOff;

	/** A transaction of Spring that goes on after a commit or rollback by hand. */
	private @Nullable TransactionStatus interrupted;

	/**
	 * The {@link System#nanoTime} of the application's last statement, or of the
	 * wrapping.
	 */
	private long lastStatement = System.nanoTime();

	ObservedTransaction(Connection target, Supplier<ConnectionRules> rules) {
		this.target = target;
		this.rules = rules;
		this.snapshot = new ObservedSnapshot(target);
	}

	ObservedSnapshot snapshot() {
		return this.snapshot;
	}

	/**
	 * Return the kind of a text. Without a lock, a plain statement is read to its end
	 * only if that decides whether it takes the snapshot.
	 */
	SqlKind classify(String sql, boolean underLock) throws SQLException {
		boolean thorough = underLock || this.snapshot.hasPendingCheck()
				|| (!this.snapshot.isTaken() && isOpen() && syntax() == SqlSyntax.MYSQL);
		return (!thorough && PlainSql.isPlain(sql)) ? SqlKind.PLAIN : SqlKind.of(sql, syntax());
	}

	private SqlSyntax syntax() throws SQLException {
		if (this.syntax == null) {
			this.syntax = this.target.isClosed() ? SqlSyntax.OTHER : syntaxOf(this.target);
		}
		return this.syntax;
	}

	/** Drivers know this without a request. */
	static SqlSyntax syntaxOf(Connection connection) throws SQLException {
		DatabaseMetaData database = connection.getMetaData();
		return SqlSyntax.of((database != null) ? database.getDatabaseProductName() : null);
	}

	/**
	 * On a closed connection, the statement itself must fail, with the driver's error.
	 */
	private boolean isOpen() throws SQLException {
		return this.begun != Begun.NO || (!this.target.isClosed() && !this.target.getAutoCommit());
	}

	/** Run a statement of the application. */
	@Nullable Object execute(SqlKind kind, Statement statement, DriverCall call) throws Throwable {
		this.lastStatement = System.nanoTime();
		this.snapshot.before(kind);
		List<LockLease> leases = CurrentLock.leases();
		if (!leases.isEmpty() && kind.mayRead()) {
			checkRead(kind, leases);
		}
		if (!leases.isEmpty() && kind.mayWrite()) {
			rules().checkWrite(leases, this.target);
			boolean claims = needsClaims(kind, leases);
			if (!isOpen()) {
				return commitAlone(kind, leases, claims, statement, call);
			}
			if (this.writes == null) {
				this.writes = new OpenWrites(this.target, rules());
			}
			this.writes.add(kind, leases, claims);
		}
		// Without a guard, the real commit decides whether a procedure has written
		if (this.writes != null && kind.has(SqlEffect.MAY_COMMIT)
				&& (kind.has(SqlEffect.ENDS) || !this.writes.needClaims() || rules().isGuarded())) {
			checkCommit(this.writes);
		}
		return observe(kind, call);
	}

	private void checkRead(SqlKind kind, List<LockLease> leases) throws SQLException {
		if (kind.mayReadSnapshot()) {
			this.snapshot.findNewerOrFail(leases)
				.ifPresent((lease) -> rules().report(TransactionReports.oldSnapshot(lease,
						kind.has(SqlEffect.QUERIES) ? "runs a query" : "calls a procedure or a function")));
		}
		if (!isOpen() || TransactionState.current().isReadOnly()) {
			rules().checkRead(strongest(leases), this.target);
		}
	}

	/**
	 * Return whether a write is to be fenced. Reports one whose commit would be missed.
	 */
	private boolean needsClaims(SqlKind kind, List<LockLease> leases) throws SQLException {
		if (leases.stream().noneMatch(OpenWrites::needsClaim) || !rules().hasGuards()) {
			return false;
		}
		Report missed = findMissedCommit(kind, strongest(leases));
		if (missed != null && canWrite(kind)) {
			rules().report(missed);
		}
		return missed == null;
	}

	private @Nullable Report findMissedCommit(SqlKind kind, LockLease lease) throws SQLException {
		if (kind.has(SqlEffect.CONTROLS) && (kind.has(SqlEffect.SEVERAL) || !isOpen())) {
			return ForeignTransactions.script(lease);
		}
		if (this.modeChanged || (this.begun == Begun.UNKNOWN && this.target.getAutoCommit())) {
			return ForeignTransactions.unknownMode(lease);
		}
		// The commit of @DSTransactional, for one, does not pass through the wrapper
		boolean missed = isOpen() && this.begun == Begun.NO && !this.turnedOff
				&& !TransactionState.current().isFollowed();
		// Every query outside a transaction is like that on a pool without auto-commit
		return (missed && (kind.has(SqlEffect.WRITES) || kind.has(SqlEffect.RUNS_PROGRAM)))
				? ForeignTransactions.writesUnder(lease) : null;
	}

	private boolean canWrite(SqlKind kind) {
		return kind.has(SqlEffect.WRITES) || rules().canWrite(this.target);
	}

	/** Run a write in auto-commit mode. */
	private @Nullable Object commitAlone(SqlKind kind, List<LockLease> leases, boolean claims, Statement statement,
			DriverCall call) throws Throwable {
		EfficiencyLeases unfenced = new EfficiencyLeases();
		leases.forEach(unfenced::add);
		if (unfenced.hasLost() && canWrite(kind)) {
			unfenced.check();
		}
		if (!claims || !canWrite(kind)) {
			unfenced.mayCommit();
			return observe(kind, call);
		}
		// In a transaction, PostgreSQL would return a cursor, which the commit closes
		int fetchSize = statement.getFetchSize();
		statement.setFetchSize(0);
		return rules().runFenced(this.target, kind, () -> {
			try {
				return call.run();
			}
			finally {
				if (fetchSize != 0 && !statement.isClosed()) {
					statement.setFetchSize(fetchSize);
				}
			}
		});
	}

	private static LockLease strongest(List<LockLease> leases) {
		return leases.stream()
			.filter((lease) -> lease.mode() == LockMode.CORRECTNESS)
			.findFirst()
			.orElse(leases.get(0));
	}

	/** Run a statement of the library, which can only take the snapshot. */
	@Nullable Object observeOwn(SqlKind kind, DriverCall call) throws Throwable {
		return observe(kind.has(SqlEffect.QUERIES) ? SqlKind.QUERY
				: kind.has(SqlEffect.EVALUATES) ? SqlKind.PLAIN : SqlKind.EMPTY, call);
	}

	/** Run any statement, and note its effect. */
	@Nullable Object observe(SqlKind kind, DriverCall call) throws Throwable {
		boolean open = isOpen();
		SqlSyntax syntax = (open || kind.has(SqlEffect.CONFIGURES)) ? syntax() : SqlSyntax.OTHER;
		long begin = (open || kind.has(SqlEffect.BEGINS)) ? System.nanoTime() : 0;
		boolean succeeded = false;
		try {
			Object result = call.run();
			succeeded = true;
			return result;
		}
		catch (SQLException ex) {
			// PostgreSQL keeps the aborted transaction, which a savepoint can repair
			if (DEADLOCK.equals(ex.getSQLState()) && syntax != SqlSyntax.POSTGRESQL) {
				this.snapshot.transactionEnded();
				this.begun = (this.begun == Begun.NO) ? Begun.NO : Begun.UNKNOWN;
			}
			throw ex;
		}
		finally {
			boolean certain = succeeded && kind.isAtomic();
			if (kind.has(SqlEffect.CONFIGURES)) {
				noteBoundary(kind, open, certain);
			}
			if (kind.has(SqlEffect.BEGINS) || (open && !(certain && kind.has(SqlEffect.ENDS)))) {
				this.snapshot.after(kind, syntax, begin);
			}
			else {
				this.snapshot.afterAutoCommit(kind);
			}
		}
	}

	/**
	 * Follow SQL that may begin or end a transaction.
	 * @param certain whether it was one statement, and has succeeded
	 */
	private void noteBoundary(SqlKind kind, boolean wasOpen, boolean certain) {
		boolean ends = kind.has(SqlEffect.ENDS);
		// On MySQL, the fence repeats its claim after any such statement
		if (kind.has(SqlEffect.CONTROLS) || (kind.has(SqlEffect.MAY_COMMIT) && this.syntax != SqlSyntax.MYSQL)) {
			noteInterruption();
		}
		if (ends && certain && wasOpen) {
			ended();
		}
		if (kind.has(SqlEffect.BEGINS) || (ends && this.begun != Begun.NO)) {
			this.begun = certain ? Begun.YES : Begun.UNKNOWN;
		}
		this.modeChanged |= kind.has(SqlEffect.SETS_AUTO_COMMIT) && (!wasOpen || kind.has(SqlEffect.MAY_COMMIT));
	}

	@Nullable Object setAutoCommit(boolean on, DriverCall call) throws Throwable {
		// Without a change, the driver does not end a transaction that SQL has begun
		boolean commits = on && (this.begun == Begun.NO || !this.target.getAutoCommit());
		Object result = commits ? end(true, call) : call.run();
		this.turnedOff = !on;
		return result;
	}

	/** Run a call that commits or rolls back, if a transaction is open. */
	@Nullable Object end(boolean commits, DriverCall call) throws Throwable {
		if (commits) {
			checkFlush();
		}
		OpenWrites unchecked = (commits && this.writes != null && !isCheckedByFence()) ? this.writes : null;
		if (unchecked == null) {
			return send(call);
		}
		checkCommit(unchecked);
		Object result = send(call);
		unchecked.confirm();
		return result;
	}

	private void checkFlush() {
		try {
			TransactionState.current().flushed(this.lastStatement);
		}
		catch (RuntimeException ex) {
			// The manager may take it for a commit that has failed, and not roll back
			rollBack(ex);
			throw ex;
		}
	}

	private @Nullable Object send(DriverCall call) throws Throwable {
		boolean ended = this.begun == Begun.NO;
		try {
			Object result = call.run();
			ended = true;
			return result;
		}
		finally {
			noteInterruption();
			if (ended) {
				ended();
			}
			else {
				this.begun = Begun.UNKNOWN; // the driver may know of no transaction
			}
		}
	}

	/** On PostgreSQL, the fence relies on a claim that an end by hand has undone. */
	private boolean isCheckedByFence() {
		TransactionState state = TransactionState.current();
		return state.isEnding() && !state.isCompleted()
				&& state.status().filter((status) -> status.equals(this.interrupted)).isEmpty();
	}

	private void noteInterruption() {
		TransactionState state = TransactionState.current();
		this.interrupted = state.isOpen() ? state.status().orElse(null) : null;
	}

	/**
	 * A commit that a database refuses ends the transaction, and code relies on that: it
	 * restores auto-commit before it closes the connection.
	 */
	private void checkCommit(OpenWrites open) {
		try {
			// After the claim has written its token, the comparison would always pass
			this.snapshot.runChecks();
			open.check();
			open.mayCommit();
		}
		catch (RuntimeException ex) {
			// Spring would go on, and could commit the rest of its transaction
			if (!rules().isManaged(this.target)) {
				rollBack(ex);
			}
			throw ex;
		}
	}

	private void rollBack(RuntimeException refusal) {
		try {
			if (this.target.getAutoCommit()) {
				try (Statement statement = this.target.createStatement()) {
					statement.execute("ROLLBACK");
				}
			}
			else {
				this.target.rollback();
			}
			ended();
		}
		catch (SQLException ex) {
			refusal.addSuppressed(ex);
			LostTransactions.close(this.target, ex);
		}
	}

	private void ended() {
		forgetWrites();
		this.snapshot.transactionEnded();
		this.begun = Begun.NO;
	}

	void forgetWrites() {
		this.writes = null;
	}

	private ConnectionRules rules() {
		return this.rules.get();
	}

	/** Whether SQL has begun a transaction, which the driver may not know. */
	private enum Begun {

		NO, YES, UNKNOWN

	}

}
