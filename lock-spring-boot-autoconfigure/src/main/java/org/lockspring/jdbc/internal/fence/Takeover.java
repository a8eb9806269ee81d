package org.lockspring.jdbc.internal.fence;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.transaction.internal.Claimant;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;

/** One claim that ends the {@link StaleTransactions} in its way. */
final class Takeover {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.jdbc.JdbcFencingGuard");

	private static final Duration SHORT_PAUSE = Duration.ofMillis(20);

	private static final Duration LONG_PAUSE = Duration.ofMillis(200);

	private final FenceTable table;

	private final MarkStatements statements;

	private final Mark mark;

	private final Claimant claimant;

	/** {@code null} in auto-commit mode. */
	private final @Nullable MarkedTransaction own;

	/** Their marks stay until the rollback has finished. */
	private final Set<Integer> ended = new HashSet<>();

	private final SecondConnections second;

	private final TerminationRights rights;

	private @Nullable RuntimeException failedSearch;

	/** Whether the route of the last search has allowed a termination. */
	private boolean harmless;

	Takeover(FenceTable table, MarkStatements statements, Mark mark, Claimant claimant, @Nullable MarkedTransaction own,
			SecondConnections second, TerminationRights rights) {
		this.table = table;
		this.statements = statements;
		this.second = second;
		this.rights = rights;
		this.mark = mark;
		this.claimant = claimant;
		this.own = own;
	}

	void claim(Consumer<FenceTable> ordinary, Duration timeout) {
		try {
			takeOver(ordinary, timeout);
		}
		catch (DataAccessException ex) {
			throw this.rights.explain(this.mark.claim(), ex);
		}
	}

	private void takeOver(Consumer<FenceTable> ordinary, Duration timeout) {
		ClaimDeadline grace = ClaimDeadline.after(MarkStatements.GRACE);
		ClaimDeadline deadline = ClaimDeadline.after(timeout);
		while (!this.statements.tryClaim(this.table, this.mark, ordinary)) {
			if (!grace.hasPassed()) {
				deadline.pause(SHORT_PAUSE);
				continue;
			}
			Search search = endOlder();
			if (search == Search.ENDED) {
				continue;
			}
			if (deadline.hasPassed()) {
				throw new QueryTimeoutException("Another transaction has kept the row of the fencing token locked",
						this.failedSearch);
			}
			if (search == Search.NOTHING) {
				// The database detects no deadlock while we poll
				ordinary.accept(this.table.withTimeout(deadline.left()));
				this.statements.tryClaim(this.table, this.mark, ordinary);
				return;
			}
			deadline.pause(LONG_PAUSE);
		}
	}

	Search endOlder() {
		try {
			if (this.own == null || this.statements.searchesInTransaction()) {
				return endOlder(this.table.session());
			}
			return this.second.tryCall(this::endOlder).orElse(Search.UNDECIDED);
		}
		catch (RuntimeException ex) {
			// A proxy in this process may refuse a statement with an exception of its own
			logger.debug("The search for stale transactions has failed", ex);
			this.failedSearch = ex;
			return Search.UNDECIDED;
		}
	}

	private Search endOlder(JdbcSession session) {
		try {
			List<MarkStatements.Older> older = this.statements.findOlder(session, this.mark.claim());
			if (older.isEmpty()) {
				return Search.NOTHING;
			}
			// Before the store's confirmation, which should be recent at the termination
			this.harmless = (this.harmless && session.equals(this.table.session()))
					|| this.rights.mayTerminateOn(this.statements, session);
			if (!this.harmless) {
				return Search.NOTHING;
			}
			if (!this.claimant.isConfirmed() || !terminate(session, older)) {
				return Search.UNDECIDED;
			}
			// An outer transaction can be ended once its inner ones are gone
			ClaimDeadline rollback = ClaimDeadline.after(MarkStatements.GRACE);
			while (!older.isEmpty() && !rollback.hasPassed()) {
				rollback.pause(SHORT_PAUSE);
				older = this.statements.findOlder(session, this.mark.claim());
				terminate(session, older);
			}
			return Search.ENDED;
		}
		catch (DataAccessException ex) {
			if (ex.getCause() instanceof SQLException error
					&& this.rights.noteDenial(error, this.statements, session)) {
				return Search.NOTHING;
			}
			throw ex;
		}
	}

	private boolean terminate(JdbcSession session, List<MarkStatements.Older> older) {
		int before = this.ended.size();
		for (MarkStatements.Older stale : older) {
			if (!stale.young() && !this.ended.contains(stale.transaction())
					&& (this.own == null || !this.own.needs(stale.transaction()))
					&& this.statements.terminate(session, stale)) {
				this.ended.add(stale.transaction());
				this.rights.noteSuccess();
				logger.warn(("The holder of lock %s (token %s) has ended the database connection %d, whose transaction "
						+ "was still open under the older token %d. Its process has probably stalled")
					.formatted(LockRequest.describe(this.mark.claim().resource()), this.mark.claim().token(),
							stale.session(), stale.token()));
				this.claimant.endedStaleTransaction();
			}
		}
		return this.ended.size() > before;
	}

	enum Search {

		/** An older transaction has been ended. */
		ENDED,

		/** Another search may end one. */
		UNDECIDED,

		/** There is none that the library can end. */
		NOTHING

	}

}
