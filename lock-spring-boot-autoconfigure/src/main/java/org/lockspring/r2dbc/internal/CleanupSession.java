package org.lockspring.r2dbc.internal;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

import io.r2dbc.spi.R2dbcTransientException;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlSession;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.internal.CleanupTarget;
import reactor.core.publisher.Mono;

/**
 * Borrows a connection for each statement of a cleanup, which can take minutes. Blocks
 * the thread.
 */
record CleanupSession(R2dbcDatabases databases, Duration timeout) implements SqlSession {

	CleanupTarget target(Map<String, ?> parameters) {
		String batch = call((session) -> Mono.just(session.database().dialect().text(SqlText.DELETE_UNLOCKED)));
		return new CleanupTarget(this, batch,
				(ex) -> ex instanceof R2dbcTransientException || ex.getCause() instanceof TimeoutException, parameters);
	}

	@Override
	public List<SqlRow> query(String sql, Map<String, ?> parameters) {
		return call((session) -> session.query(sql, parameters));
	}

	@Override
	public int update(String sql, Map<String, ?> parameters) {
		return call((session) -> session.update(sql, parameters)).intValue();
	}

	private <T> T call(Function<R2dbcSession, Mono<T>> statement) {
		AtomicReference<T> result = new AtomicReference<>();
		this.databases.withConnection(this.timeout, (connection) -> {
			R2dbcSession session = this.databases.session(connection);
			return statement.apply(session).doOnNext(result::set).then(session.commit());
		}).block();
		return Objects.requireNonNull(result.get());
	}

}
