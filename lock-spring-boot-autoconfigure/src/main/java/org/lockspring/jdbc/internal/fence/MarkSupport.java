package org.lockspring.jdbc.internal.fence;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.report.Report;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.LostTransactions;
import org.lockspring.sql.SqlError;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.TransientDataAccessException;

/**
 * Probes whether the transactions of a database may have marks and gates. A transaction
 * must know that before its first mark, because it cannot take the mark back.
 */
final class MarkSupport {

	private static final Duration REFUSAL_MEMORY = Duration.ofMinutes(1);

	/** By URL, because a router has several databases. */
	private final Map<String, Answer> databases = new ConcurrentHashMap<>();

	private final TakeoverObstacles obstacles;

	/** {@code null} if the application vouches for its route. */
	private final @Nullable SecondConnections spare;

	MarkSupport(TakeoverObstacles obstacles, @Nullable SecondConnections spare) {
		this.obstacles = obstacles;
		this.spare = spare;
	}

	/** Return whether a session's database allows them. Asks it the first time. */
	boolean allows(MarkStatements statements, JdbcSession session) {
		String url = session.url();
		Answer known = this.databases.get(url);
		if (known == null || known.isOutdated()) {
			known = probe(statements, session);
			this.databases.put(url, known);
			if (known.obstacle() == null) {
				this.obstacles.foundNone();
			}
		}
		if (known.obstacle() != null) {
			this.obstacles.found(known.obstacle());
		}
		return known.obstacle() == null;
	}

	/** Ask again before the next mark, because a statement with one has been refused. */
	void doubt() {
		this.databases.values().removeIf((known) -> known.obstacle() == null);
	}

	private Answer probe(MarkStatements statements, JdbcSession session) {
		// First, because the functions would make a proxy pin the session
		try {
			if (this.spare != null && !this.spare.hasOwnPool()) {
				return new Answer(TakeoverObstacles.NO_COPY, null);
			}
			Report proxy = (this.spare != null) ? statements.findProxy(session).orElse(null) : null;
			if (proxy != null) {
				return new Answer(proxy, null);
			}
		}
		catch (RuntimeException ex) {
			return refused(TakeoverObstacles.UNKNOWN_ROUTE, ex, session);
		}
		try {
			statements.tryFunctions(session);
			return new Answer(null, null);
		}
		catch (RuntimeException ex) {
			return refused(TakeoverObstacles.NO_FUNCTIONS, ex, session);
		}
	}

	/** A proxy in this process may refuse a statement with an exception of its own. */
	private static Answer refused(Report obstacle, RuntimeException ex, JdbcSession session) {
		if (ex instanceof TransientDataAccessException || LostTransactions.isDisconnection(ex)
				|| (NestedExceptionUtils.getMostSpecificCause(ex) instanceof SQLException error
						&& session.classify(error) == SqlError.ABORTED)) {
			throw ex;
		}
		return new Answer(obstacle.on("The error is: " + TakeoverObstacles.reason(ex)),
				ClaimDeadline.after(REFUSAL_MEMORY));
	}

	/**
	 * The result of a probe.
	 *
	 * @param forgotten {@code null} for never
	 */
	private record Answer(@Nullable Report obstacle, @Nullable ClaimDeadline forgotten) {

		boolean isOutdated() {
			return this.forgotten != null && this.forgotten.hasPassed();
		}

	}

}
