package org.lockspring.jdbc.internal.fence;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.LostTransactions;
import org.lockspring.sql.SqlError;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.TransientDataAccessException;

/**
 * Knows which databases refuse the functions of marks and gates. A transaction must know
 * that before its first mark, because it cannot take the mark back.
 */
final class MarkSupport {

	private static final Duration REFUSAL_MEMORY = Duration.ofMinutes(1);

	/** By URL, because a router has several databases. */
	private final Map<String, Answer> databases = new ConcurrentHashMap<>();

	/** Return why a session's database refuses them. Asks it the first time. */
	Optional<RuntimeException> findRefusal(MarkStatements statements, JdbcSession session) {
		String url = session.url();
		Answer known = this.databases.get(url);
		if (known == null || (known.refusal().isPresent() && known.forgotten().hasPassed())) {
			known = new Answer(ask(statements, session), ClaimDeadline.after(REFUSAL_MEMORY));
			this.databases.put(url, known);
		}
		return known.refusal();
	}

	/** Ask again before the next mark, because a statement with one has been refused. */
	void doubt() {
		this.databases.values().removeIf((known) -> known.refusal().isEmpty());
	}

	private static Optional<RuntimeException> ask(MarkStatements statements, JdbcSession session) {
		try {
			statements.tryFunctions(session);
			return Optional.empty();
		}
		catch (RuntimeException ex) {
			if (ex instanceof TransientDataAccessException || LostTransactions.isDisconnection(ex)
					|| (NestedExceptionUtils.getMostSpecificCause(ex) instanceof SQLException error
							&& session.classify(error) == SqlError.ABORTED)) {
				throw ex;
			}
			// A proxy in this process may refuse a statement with an exception of its own
			return Optional.of(ex);
		}
	}

	private record Answer(Optional<RuntimeException> refusal, ClaimDeadline forgotten) {
	}

}
