package org.lockspring.r2dbc.internal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.RowMetadata;
import io.r2dbc.spi.Statement;
import org.jspecify.annotations.Nullable;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlSession;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.internal.BuiltInDialects;
import org.lockspring.sql.internal.ConnectionErrors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.r2dbc.core.binding.BindMarkers;
import org.springframework.r2dbc.core.binding.BindMarkersFactory;

/** Runs statements in the syntax of {@link SqlText} on one connection. */
record R2dbcSession(Connection connection, SqlDatabase database, BindMarkersFactory markers) {

	private static final Pattern VALUE = Pattern.compile("\\?");

	Mono<List<SqlRow>> query(String sql, Map<String, ?> parameters) {
		return execute(sql, parameters).concatMap((result) -> result.map(R2dbcSession::row)).collectList();
	}

	Mono<Long> update(String sql, Map<String, ?> parameters) {
		return execute(sql, parameters).concatMap(Result::getRowsUpdated).reduce(0L, Long::sum);
	}

	/** Run a query that the dialect may lack. It then has no rows. */
	Mono<List<SqlRow>> query(SqlText text, Map<String, ?> parameters) {
		String sql = this.database.dialect().text(text);
		return sql.isEmpty() ? Mono.just(List.of()) : query(sql, parameters);
	}

	Mono<Boolean> hasRow(SqlText text) {
		return query(text, Map.of()).map((rows) -> !rows.isEmpty());
	}

	private Flux<Result> execute(String sql, Map<String, ?> parameters) {
		return Flux.defer(() -> {
			SqlDatabase.Bound bound = this.database.bind(sql, parameters);
			BindMarkers next = this.markers.create();
			Statement statement = WatchedConnection.createOwnStatement(this.connection, VALUE.matcher(bound.text())
				.replaceAll((found) -> Matcher.quoteReplacement(next.next().getPlaceholder())));
			for (int i = 0; i < bound.values().size(); i++) {
				statement.bind(i, Objects.requireNonNull(bound.values().get(i)));
			}
			return Flux.<Result>from(statement.execute());
		});
	}

	private static SqlRow row(Row row, RowMetadata metadata) {
		List<@Nullable Object> values = new ArrayList<>();
		for (int i = 0; i < metadata.getColumnMetadatas().size(); i++) {
			values.add(comparable(row.get(i)));
		}
		return new SqlRow(values);
	}

	/** Let two results of the same row be equal, even from different connections. */
	private static @Nullable Object comparable(@Nullable Object value) {
		if (value instanceof ByteBuffer bytes) {
			return StandardCharsets.UTF_8.decode(bytes).toString();
		}
		if (value instanceof byte[] bytes) {
			return new String(bytes, StandardCharsets.UTF_8);
		}
		return (value instanceof OffsetDateTime time) ? time.toInstant() : value;
	}

	boolean has(SqlTrait trait) {
		return this.database.dialect().has(trait);
	}

	/** Return whether the transaction may have a snapshot by now. */
	boolean mayHaveRead() {
		return !has(SqlTrait.SNAPSHOT_AT_FIRST_READ) || WatchedConnection.mayBeUsed(this.connection);
	}

	/**
	 * Return whether the claims with which the transaction has just begun need no claim
	 * before it. On MySQL and MariaDB, it may have begun with a snapshot unseen.
	 */
	Mono<Boolean> readsAfterClaim() {
		return (keepsFirstClaim() && !WatchedConnection.mayBeUsed(this.connection))
				? hasRow(SqlText.HAS_SNAPSHOT).map((snapshot) -> !snapshot) : Mono.just(false);
	}

	/**
	 * Return whether the transaction still has its first claims, unless an error has
	 * aborted it. The driver then refuses the commit.
	 */
	boolean keepsFirstClaim() {
		return BuiltInDialects.isPostgreSql(this.database.dialect())
				&& WatchedConnection.isUndisturbed(this.connection);
	}

	/** Return whether a query of the library could take a snapshot, or lock its row. */
	boolean isChangedByQuery() {
		return has(SqlTrait.SNAPSHOT_AT_FIRST_READ)
				&& !IsolationLevel.READ_COMMITTED.equals(this.connection.getTransactionIsolationLevel());
	}

	SqlError classify(Throwable failure) {
		return (failure instanceof R2dbcException ex)
				? this.database.dialect().classify(Objects.requireNonNullElse(ex.getSqlState(), ""), ex.getErrorCode())
				: SqlError.OTHER;
	}

	/** Return whether the transaction accepts further statements. */
	Mono<Boolean> isIntact() {
		return !has(SqlTrait.ABORTS_ON_ERROR) ? Mono.just(true) : hasRow(SqlText.CLOCK).onErrorReturn(false);
	}

	/**
	 * Return whether an error may have rolled back the whole transaction, although the
	 * database accepts further statements.
	 */
	boolean mayHaveRolledBack(R2dbcException failure) {
		SqlError error = classify(failure);
		try {
			return ConnectionErrors.includes(failure.getSqlState())
					|| ((error == SqlError.BLOCKED || error == SqlError.CONFLICT)
							&& this.database.dialect().hasRolledBack(new Unasked(), error, failure.getErrorCode()));
		}
		catch (UnsupportedOperationException ex) {
			return true;
		}
	}

	/**
	 * Limit how long statements wait for a row. A timeout in the client would leave the
	 * connection busy, and the rollback would wait. The result must not be cancelled,
	 * because it restores the previous limit.
	 */
	<T> Mono<T> limitWait(Duration timeout, Mono<T> statements) {
		return query(SqlText.WAIT_LIMIT, Map.of("millis", millis(timeout))).flatMap((limits) -> {
			if (limits.isEmpty()) {
				return statements;
			}
			SqlRow limit = limits.get(0);
			Mono<Void> restore = setWaitLimit(limit.number(0));
			return ((limit.values().get(1) != null) ? setWaitLimit(limit.number(1)) : Mono.empty()).then(statements)
				.materialize()
				.delayUntil((signal) -> signal.isOnError() ? restore.onErrorComplete() : restore)
				.<T>dematerialize();
		});
	}

	private Mono<Void> setWaitLimit(long value) {
		return query(SqlText.SET_WAIT_LIMIT, Map.of("value", value)).then();
	}

	/** Return a limit for the database, to which zero would mean none. */
	static long millis(Duration timeout) {
		return Math.max(1, timeout.toMillis());
	}

	/** Commit unless each statement has, which depends on the options of the driver. */
	Mono<Void> commit() {
		return Mono.defer(
				() -> this.connection.isAutoCommit() ? Mono.empty() : Mono.from(this.connection.commitTransaction()));
	}

	/** An event loop cannot wait for the answer to a dialect's question. */
	private static final class Unasked implements SqlSession {

		@Override
		public List<SqlRow> query(String sql, Map<String, ?> parameters) {
			throw new UnsupportedOperationException();
		}

		@Override
		public int update(String sql, Map<String, ?> parameters) {
			throw new UnsupportedOperationException();
		}

	}

}
