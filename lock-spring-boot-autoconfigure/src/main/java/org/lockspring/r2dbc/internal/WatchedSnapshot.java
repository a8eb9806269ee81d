package org.lockspring.r2dbc.internal;

import java.util.Locale;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.core.internal.hook.DataLocks;
import org.lockspring.internal.ManagedLease;
import org.lockspring.sql.internal.SqlEffect;
import org.lockspring.sql.internal.SqlKind;
import org.lockspring.sql.internal.SqlSyntax;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Follows the snapshot of one transaction, and keeps code under a newer EFFICIENCY lock
 * from reading it. At REPEATABLE READ, MySQL and MariaDB take the snapshot with the first
 * plain query, and PostgreSQL with the first statement.
 */
final class WatchedSnapshot {

	/** Older versions of MariaDB have only the second name. */
	private static final String MYSQL_LEVEL = "SHOW SESSION VARIABLES "
			+ "WHERE Variable_name IN ('transaction_isolation', 'tx_isolation')";

	private static final String POSTGRESQL_LEVEL = "SHOW transaction_isolation";

	private final Connection target;

	private final SqlSyntax syntax;

	/** A {@link System#nanoTime()} before the first statement that may have taken it. */
	private volatile @Nullable Long takenAt;

	/**
	 * Whether the level is REPEATABLE READ, once that is known. At SERIALIZABLE, the
	 * database itself prevents a wrong result.
	 */
	private volatile @Nullable Boolean repeatable;

	/** {@code null} until a lock has entered that is newer than the snapshot. */
	private volatile @Nullable Refusal refusal;

	WatchedSnapshot(Connection target, SqlSyntax syntax) {
		this.target = target;
		this.syntax = syntax;
	}

	/** Note the level with which the transaction begins, if it names one. */
	void choose(@Nullable IsolationLevel level) {
		if (level != null) {
			this.repeatable = IsolationLevel.REPEATABLE_READ.equals(level);
		}
	}

	/**
	 * Note a statement of the application.
	 * @return what must complete before it runs; {@code null} if nothing has to
	 */
	@Nullable Mono<Void> note(String sql) {
		Refusal refusing = Boolean.FALSE.equals(this.repeatable) ? null : this.refusal;
		if (this.syntax == SqlSyntax.OTHER || (this.takenAt != null && refusing == null)) {
			return null;
		}
		SqlKind kind = SqlKind.of(sql, this.syntax);
		if (refusing != null) {
			return kind.mayReadSnapshot() ? check(refusing, kind) : null;
		}
		if (kind.has(SqlEffect.SETS_REPEATABLE_READ) || kind.has(SqlEffect.SETS_OTHER_LEVEL)) {
			this.repeatable = kind.has(SqlEffect.SETS_REPEATABLE_READ);
		}
		if (kind.mayTakeSnapshot(this.syntax)) {
			take();
		}
		return null;
	}

	/** Only the subscriber shows whether a statement belongs to the locked code. */
	private Mono<Void> check(Refusal refusing, SqlKind kind) {
		String action = kind.has(SqlEffect.QUERIES) ? "runs a query" : "calls a procedure or a function";
		return ReactiveLockTemplate.currentLeases()
			.flatMapIterable((leases) -> leases)
			.filter(this::isOlderThan)
			.filterWhen((lease) -> isRepeatable())
			.concatMap((lease) -> refusing.report(lease, action))
			.then();
	}

	/** Note a statement of the library, which avoids a snapshot where it can. */
	void noteOwn() {
		if (this.syntax == SqlSyntax.POSTGRESQL) {
			take();
		}
	}

	/** Note that the transaction may have its snapshot from now on. */
	void take() {
		if (this.takenAt == null) {
			this.takenAt = System.nanoTime();
		}
	}

	/** Note a lease that enters the transaction. */
	void enter(LockLease lease, Refusal refusing) {
		if (this.syntax != SqlSyntax.OTHER && isOlderThan(lease)) {
			this.refusal = refusing;
		}
	}

	/** The claim of CORRECTNESS has an exact test. */
	private boolean isOlderThan(LockLease lease) {
		Long time = this.takenAt;
		return time != null && lease.mode() == LockMode.EFFICIENCY && DataLocks.includes(lease)
				&& ManagedLease.of(lease).acquisition().wasGrantedAfter(time);
	}

	/**
	 * Ask the server unless the transaction has named its level: a driver may not know
	 * that SQL has changed the level of the session.
	 */
	private Mono<Boolean> isRepeatable() {
		Boolean known = this.repeatable;
		if (known != null) {
			return Mono.just(known);
		}
		boolean mySql = this.syntax == SqlSyntax.MYSQL;
		return Flux.from(this.target.createStatement(mySql ? MYSQL_LEVEL : POSTGRESQL_LEVEL).execute())
			.concatMap((result) -> result.map((row) -> String.valueOf(row.get(mySql ? 1 : 0, String.class))))
			.map((level) -> level.toUpperCase(Locale.ROOT).startsWith("REPEATABLE"))
			.last(true)
			.doOnNext((answer) -> this.repeatable = answer);
	}

	/** Reports a statement that would read the snapshot under a newer lease. */
	interface Refusal {

		/** The result fails if the statement must not run. */
		Mono<Void> report(LockLease lease, String action);

	}

}
