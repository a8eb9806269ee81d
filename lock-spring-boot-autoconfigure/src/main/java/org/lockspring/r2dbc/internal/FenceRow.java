package org.lockspring.r2dbc.internal;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.internal.BuiltInDialects;
import org.lockspring.sql.internal.FenceClaim;
import reactor.core.publisher.Mono;

/** Sends the statements of one {@linkplain FenceClaim claim} on one connection. */
final class FenceRow {

	/** R2DBC does not report the width of a column. A dialect may look it up. */
	private static final int NARROWEST_OWNER = 64;

	private static final String NEWEST_OF_BOTH = "SELECT token, owner, namespace FROM lock_fence "
			+ "WHERE resource IN (:resource, :inner) ORDER BY token DESC, CASE WHEN resource = :inner THEN 1 ELSE 0 END";

	/**
	 * PostgreSQL's claim, with a {@code lock_timeout} for this statement alone. The
	 * offsets fix the order: read the setting, lower it, claim, and restore it.
	 */
	private static final String LIMITED_CLAIM = """
			WITH claimed AS ({fence_claim} RETURNING 1)
			SELECT changed, set_config('lock_timeout', timeout, TRUE) FROM (
				SELECT timeout, (SELECT COUNT(*) FROM claimed) AS changed
				FROM (SELECT current_setting('lock_timeout') AS timeout OFFSET 0) AS own
				WHERE set_config('lock_timeout', CASE WHEN timeout <> '0'
					AND CAST(timeout AS INTERVAL) < INTERVAL '{millis} ms' THEN timeout ELSE '{millis}' END, TRUE) IS NOT NULL
				OFFSET 0) AS limited""";

	private final R2dbcSession session;

	private final FenceClaim claim;

	private final Duration timeout;

	private final Map<String, Object> parameters;

	FenceRow(R2dbcSession session, FenceClaim claim, Duration timeout) {
		this.session = session;
		this.claim = claim;
		this.timeout = timeout;
		this.parameters = new HashMap<>(claim.parameters(NARROWEST_OWNER));
		this.parameters.put("inner", new SqlKey(InnerCommits.of(claim.resource())));
		this.parameters.put("millis", R2dbcSession.millis(timeout));
	}

	/** Claim, as a part of the connection's transaction if one is open. */
	Mono<Void> claim(Occasion occasion) {
		this.session.database().verify("r2dbc", null);
		if (this.session.has(SqlTrait.LOCKS_GAPS)) {
			return explained(lockAndUpdate(occasion));
		}
		if (occasion == Occasion.SOLE && BuiltInDialects.isPostgreSql(this.session.database().dialect())) {
			return explained(requireChange(
					this.session.query(LIMITED_CLAIM, this.parameters).map((rows) -> rows.get(0).number(0))));
		}
		Mono<Void> upsert = requireChange(this.session.update("{fence_claim}", this.parameters));
		return explained((occasion != Occasion.FIRST && occasion != Occasion.REPEATING)
				? this.session.limitWait(this.timeout, upsert) : upsert);
	}

	private Mono<Void> requireChange(Mono<Long> upsert) {
		return upsert.filter((changed) -> changed == 0)
			.flatMap((refused) -> requireAccepted(this.session.query(NEWEST_OF_BOTH, this.parameters))
				.then(Mono.error(() -> new LockUnavailableException(
						"The row of '%s' has changed during the claim. Try again".formatted(this.claim.resource()),
						null, true))));
	}

	/** An UPDATE without a row could lock a gap, and block the INSERT of others. */
	private Mono<Void> lockAndUpdate(Occasion occasion) {
		Mono<Boolean> update = this.session.update("{fence_claim}", this.parameters).map((changed) -> changed > 0);
		Mono<Void> locked = lock().then((occasion == Occasion.ENTERING) ? requireNewSnapshot() : Mono.empty())
			.then(update)
			.flatMap((changed) -> changed ? Mono.empty() : requireAccepted(newest()));
		return (occasion == Occasion.REPEATING) ? update.flatMap((changed) -> changed ? Mono.empty() : locked) : locked;
	}

	private Mono<List<SqlRow>> lock() {
		Mono<List<SqlRow>> lock = this.session.query(SqlText.FENCE_LOCK, this.parameters);
		return this.session.has(SqlTrait.LOCKS_GAPS) ? this.session.limitWait(this.timeout, lock) : lock;
	}

	private Mono<List<SqlRow>> newest() {
		return this.session.query("{fence_select_newest}", this.parameters);
	}

	private Mono<List<SqlRow>> seen() {
		return this.session.query("{fence_select}", this.parameters);
	}

	private Mono<Void> requireAccepted(Mono<List<SqlRow>> newest) {
		return newest.doOnNext((rows) -> this.claim.requireAccepted(rows, this.session.database().tables())).then();
	}

	/**
	 * Compare the snapshot with the locked row, where the database would not. Another
	 * branch of the chain may have read during the wait.
	 */
	private Mono<Void> requireNewSnapshot() {
		return Mono.defer(() -> this.session.mayHaveRead() ? newest() : Mono.<List<SqlRow>>empty())
			.flatMap((newest) -> seen()
				.flatMap((seen) -> this.claim.isCurrent(seen, newest) ? Mono.empty() : Mono.error(staleSnapshot())));
	}

	/**
	 * Claim in a transaction of its own, for another one that cannot, and fail if the
	 * snapshot of that one lacks the previous claim.
	 */
	Mono<Void> claimBeside(FenceRow snapshot) {
		return explained(Mono.from(this.session.connection().beginTransaction(IsolationLevel.READ_COMMITTED))
			.then(lock())
			.flatMap((returned) -> returned.isEmpty() ? newest() : Mono.just(returned))
			.delayUntil((previous) -> claim(Occasion.REPEATING))
			.delayUntil((previous) -> this.session.connection().commitTransaction())
			.filter((previous) -> hasOtherToken(previous) && snapshot.session.mayHaveRead())
			.flatMap((previous) -> snapshot.seen().filter((seen) -> hasOtherToken(seen) && !seen.equals(previous)))
			.flatMap((stale) -> Mono.error(staleSnapshot())));
	}

	private boolean hasOtherToken(List<SqlRow> rows) {
		return rows.stream().noneMatch((row) -> row.number(0) == this.claim.token().value());
	}

	private LockUnavailableException staleSnapshot() {
		return new ReactiveConflictException(this.claim.resource(), null);
	}

	/**
	 * Return whether a claim that has timed out would still wait for the same
	 * transaction. Repeats it in a transaction that is rolled back.
	 */
	Mono<Boolean> isBlocked() {
		// The claim would keep a longer lock_timeout of the application
		Mono<?> limit = BuiltInDialects.isPostgreSql(this.session.database().dialect())
				? this.session.query(SqlText.SET_WAIT_LIMIT, Map.of("value", R2dbcSession.millis(this.timeout)))
				: Mono.empty();
		// After a newer commit, it is a healthy holder that has the row
		Mono<Boolean> repeated = limit.then(seen())
			.filter((rows) -> rows.stream().noneMatch((row) -> row.number(0) > this.claim.token().value()))
			.flatMap((rows) -> claim(Occasion.BEGINNING))
			.onErrorComplete(StaleFencingTokenException.class)
			.thenReturn(false)
			.onErrorReturn((ex) -> this.session.classify(ex) == SqlError.BLOCKED, true);
		Connection connection = this.session.connection();
		return Mono.usingWhen(Mono.from(connection.beginTransaction()).thenReturn(connection), (begun) -> repeated,
				Connection::rollbackTransaction);
	}

	/** Return whether the transaction sees the claim, without locking its row. */
	Mono<Boolean> isClaimed() {
		return explained(seen().map(this::isIn));
	}

	private boolean isIn(List<SqlRow> rows) {
		return rows.stream().anyMatch((row) -> !row.text(1).isEmpty() && this.claim.isIn(row));
	}

	/**
	 * Fail if an inner transaction has committed a newer token, unless the claim has
	 * checked that. A write that looked for a missing row would lock its gap.
	 */
	Mono<Void> checkInnerCommits() {
		return !this.session.has(SqlTrait.LOCKS_GAPS) ? Mono.empty()
				: requireAccepted(this.session
					.query("SELECT token, owner, namespace FROM lock_fence WHERE resource = :inner AND token > :token",
							this.parameters)
					.filter((newer) -> !newer.isEmpty()));
	}

	/** No retry helps against a table that is missing or forbidden. */
	private <T> Mono<T> explained(Mono<T> statements) {
		return statements.onErrorMap((ex) -> {
			SqlError error = this.session.classify(ex);
			if (error != SqlError.MISSING_TABLE && error != SqlError.DENIED) {
				return ex;
			}
			SqlDatabase database = this.session.database();
			return new LockUnavailableException(
					"The table %s, which stores fencing tokens, %s".formatted(database.tables().rename("lock_fence"),
							(error == SqlError.MISSING_TABLE)
									? "is missing. " + database.creationRemedy(List.of("fence"))
									: "cannot be used: " + ex.getMessage()
											+ ". Grant SELECT, INSERT, UPDATE and DELETE on it to the database's user"),
					ex, false);
		});
	}

}
