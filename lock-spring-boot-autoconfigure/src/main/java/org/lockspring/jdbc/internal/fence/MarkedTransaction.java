package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.ConnectionHistory;
import org.lockspring.jdbc.internal.ConnectionLocks;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.TerminableTransaction;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.support.JdbcUtils;

/**
 * The {@linkplain Mark marks} of one open transaction. Only its own thread adds marks,
 * except for an {@linkplain #exempt exemption}.
 */
final class MarkedTransaction implements TerminableTransaction {

	private static final Log logger = LogFactory.getLog(MarkedTransaction.class);

	/**
	 * PostgreSQL plans for 64 locks in a transaction, and each key takes three. Thousands
	 * of keys would use up the locks of all sessions.
	 */
	private static final int MAX_KEYS = 16;

	private static final int MAX_ID = 999_999_999;

	private static final int PERMANENT_EXEMPTION_SLOT = 0;

	private static final int EXEMPTION_SLOT = 1;

	private final int id = ThreadLocalRandom.current().nextInt(MAX_ID) + 1;

	private final ClaimDeadline grace = ClaimDeadline.after(MarkStatements.GRACE);

	private final MarkStatements statements;

	private final SqlDatabase database;

	private final TerminationRights rights;

	/** Whether it shows no token, although it may end other transactions. */
	private final boolean spared;

	/** Decided once, because borrowers must know of each mark that it has set. */
	private final boolean markable;

	private final Connection pooled;

	/** The pool's wrapper is also closed if it has only been returned. */
	private final Connection physical;

	private final BooleanSupplier commitSent;

	/** The leases whose successors may end the transaction. */
	private final Map<FenceClaim, Claimant> terminableFor = new ConcurrentHashMap<>(2);

	private final List<Mark> marks = new ArrayList<>(2);

	private final OutsideExemption outside;

	private @Nullable Exemption exemption;

	MarkedTransaction(MarkStatements statements, JdbcSession session, TerminationRights rights,
			SecondConnections second, Connection pooled) {
		this.outside = new OutsideExemption(second, rights);
		this.statements = statements;
		this.database = session.database();
		this.spared = !rights.survivesTermination(session);
		this.markable = rights.allowsMarks(statements, session);
		this.rights = rights;
		this.pooled = pooled;
		this.physical = OpenTransaction.unwrap(pooled);
		this.commitSent = ConnectionHistory.watchCommits(pooled);
	}

	boolean isMarkable() {
		return this.markable;
	}

	/** Return the mark for a claim of this transaction; empty if it ends no other one. */
	Optional<Mark> mark(FenceClaim claim, Claimant claimant) {
		if (this.spared && !claim.sent()) {
			return Optional.of(Mark.blank(claim));
		}
		return makeTerminable(claim, claimant) ? Optional.of(slot(claim, true, Mark.NONE)) : Optional.empty();
	}

	/** Mark this transaction as a borrower of another one's claim, if possible. */
	boolean borrowFrom(MarkedTransaction other, FenceClaim claim, Claimant claimant, JdbcSession session) {
		return this.statements.borrow(session, slot(claim, makeTerminable(claim, claimant), other.id));
	}

	/** Return whether a transaction is this one, or one that it borrows from. */
	boolean needs(int transaction) {
		return transaction == this.id || this.marks.stream().anyMatch((mark) -> mark.lender() == transaction);
	}

	/** Nobody can tell whether a sender still holds its lock. */
	private boolean makeTerminable(FenceClaim claim, Claimant claimant) {
		if (!this.spared && !claim.sent() && this.terminableFor.size() < MAX_KEYS && !this.rights.releasesEarly()) {
			this.terminableFor.putIfAbsent(claim, claimant);
		}
		return this.terminableFor.containsKey(claim);
	}

	private Mark slot(FenceClaim claim, boolean terminable, int lender) {
		for (Mark mark : this.marks) {
			if (mark.lender() == lender && mark.terminable() == terminable
					&& (!terminable || mark.claim().equals(claim))) {
				return mark;
			}
		}
		Mark mark = new Mark(claim, terminable, this.id, lender, EXEMPTION_SLOT + 1 + this.marks.size());
		this.marks.add(mark);
		return mark;
	}

	/** Let any session pass this transaction's gate. */
	boolean passGate(JdbcSession session) {
		return this.statements.passGate(session, this.id);
	}

	/**
	 * Keep successors from ending the transaction until the calling one is over. If that
	 * belongs to another thread, nothing tells when it has returned its connection, so
	 * the exemption is permanent.
	 * @param held tells whether the claim is still in force afterwards
	 * @return {@code false} if it is too late, or the library has no connection for that
	 */
	boolean exemptFromOutside(FenceClaim claim, Predicate<JdbcSession> held) {
		Mark mark = new Mark(claim, false, Mark.NONE, this.id, PERMANENT_EXEMPTION_SLOT);
		return this.outside.require(TransactionState.current().terminations().endOfInner(this).orElse(null),
				(connection) -> call(connection,
						(session) -> this.statements.borrow(session, mark) && passGate(session) && held.test(session)));
	}

	/**
	 * As {@link #exemptFromOutside}, but the transaction borrows from itself, on its own
	 * connection.
	 * @return {@code false} if it is too late for that
	 */
	boolean exempt(FenceClaim claim) {
		return ConnectionLocks.with(this.pooled,
				() -> call(this.physical, (session) -> TransactionState.current()
					.terminations()
					.endOfInner(this)
					.map((over) -> exemption(claim).lastUntil(over, session))
					.orElseGet(() -> this.statements.borrow(session, exemptionMark(claim, PERMANENT_EXEMPTION_SLOT)))
						&& passGate(session)));
	}

	private Exemption exemption(FenceClaim claim) {
		if (this.exemption == null) {
			this.exemption = new Exemption(this.statements, exemptionMark(claim, EXEMPTION_SLOT));
		}
		return this.exemption;
	}

	private Mark exemptionMark(FenceClaim claim, int slot) {
		return new Mark(claim, false, this.id, this.id, slot);
	}

	@Override
	public void betweenInnerTransactions() {
		this.outside.expire();
		try {
			if (this.exemption != null && call(this.physical, this.exemption::expire)) {
				this.exemption = null;
			}
		}
		catch (DataAccessException ex) {
			logger.debug("A transaction could not be marked again as one that a newer "
					+ "holder may end, so its connection is closed", ex);
			// The error may have rolled the transaction back, so its commit must fail
			JdbcUtils.closeConnection(this.physical);
		}
	}

	boolean hasNoSuccessor() {
		return this.terminableFor.values().stream().allMatch(Claimant::isConfirmed);
	}

	@Override
	public Optional<Claimant> findLoss(boolean failed) {
		this.outside.end();
		boolean disconnected = failed ? probeDisconnected() : isKnownDisconnected();
		return disconnected
				? this.terminableFor.values().stream().filter((claimant) -> !claimant.isConfirmed()).findFirst()
				: Optional.empty();
	}

	@Override
	public boolean mayHaveSentCommit() {
		return this.commitSent.getAsBoolean();
	}

	/** Return whether the driver has seen the connection end. Sends nothing. */
	boolean isKnownDisconnected() {
		try {
			return this.physical.isClosed();
		}
		catch (SQLException ex) {
			return true;
		}
	}

	/** Find out on the connection whether it has ended. */
	boolean probeDisconnected() {
		try {
			// A driver may have reconnected, but the pool has seen the error
			return this.pooled.isClosed() || !this.physical.isValid((int) MarkStatements.GRACE.toSeconds());
		}
		catch (SQLException ex) {
			return true;
		}
	}

	@Override
	public void committed() {
		this.outside.end();
		try {
			if (!this.statements.terminatesAtOnce() && this.pooled.isClosed() && !isKnownDisconnected()) {
				this.rights.noteEarlyRelease();
			}
		}
		catch (SQLException ex) {
			logger.debug("The connection of a committed transaction has ended", ex);
		}
	}

	@Override
	public void beforeConnectionReturns() {
		try {
			if (this.grace.hasPassed() && !this.terminableFor.isEmpty() && !this.pooled.isClosed()
					&& !call(this.pooled, this::passGate)) {
				// A successor has stalled between its check and the termination
				this.physical.close();
				// Sends nothing, but shows the pool the broken connection
				this.pooled.createStatement().close();
			}
		}
		catch (SQLException | DataAccessException ex) {
			logger.debug("The connection of a stale transaction has ended", ex);
		}
	}

	private boolean call(Connection connection, Predicate<JdbcSession> work) {
		return JdbcSession.borrow(connection, this.database, work::test);
	}

}
