package org.lockspring.jdbc.internal;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.Function;

import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlSession;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.internal.CleanupTarget;

import org.springframework.dao.DuplicateKeyException;

/** Borrows a connection for each statement of a cleanup, which can take minutes. */
public record CleanupSession(AutoCommitDataSource database) implements SqlSession {

	public CleanupTarget target(Map<String, ?> parameters) {
		return new CleanupTarget(this, call(JdbcSession::dialect).text(SqlText.DELETE_UNLOCKED),
				LockFailure::isConcurrent, parameters);
	}

	@Override
	public List<SqlRow> query(String sql, Map<String, ?> parameters) {
		return call((session) -> session.query(sql, parameters));
	}

	@Override
	public int update(String sql, Map<String, ?> parameters) {
		return call((session) -> session.update(sql, parameters));
	}

	private <T> T call(Function<JdbcSession, T> statement) {
		if (this.database.isStopped() || Thread.currentThread().isInterrupted()) {
			throw new CancellationException("The application is stopped");
		}
		return this.database.call(statement,
				(ex) -> LockFailure.isConflict(ex) && !(ex instanceof DuplicateKeyException));
	}

}
