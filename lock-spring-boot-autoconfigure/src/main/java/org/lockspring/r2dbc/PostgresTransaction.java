package org.lockspring.r2dbc;

import java.time.Duration;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Inspects an open PostgreSQL transaction for a claim. H2 needs none of this.
 */
final class PostgresTransaction {

	private PostgresTransaction() {
	}

	/** Return whether a statement failed because an earlier one has. */
	static boolean isAborted(Throwable failure) {
		return failure instanceof R2dbcException ex && "25P02".equals(ex.getSqlState());
	}

	static Mono<Boolean> isIntact(Connection connection) {
		return !isPostgres(connection) ? Mono.just(true) : hasRow(connection, "SELECT 1").onErrorReturn(false);
	}

	/** Return whether the transaction does not see later commits. */
	static Mono<Boolean> hasSnapshot(Connection connection) {
		return !isPostgres(connection) ? Mono.just(false) : hasRow(connection,
				"SELECT 1 WHERE current_setting('transaction_isolation') IN ('repeatable read', 'serializable')");
	}

	/**
	 * Limit how long a statement waits for a row, unless the transaction has a limit. A
	 * timeout in the client would leave the connection busy, and the rollback would wait.
	 */
	static Mono<Void> limitWait(Connection connection, Duration timeout, Mono<Void> statement) {
		if (!isPostgres(connection)) {
			return statement;
		}
		Mono<Void> restore = hasRow(connection, "SELECT set_config('lock_timeout', '0', true)").then();
		return hasRow(connection,
				"SELECT set_config('lock_timeout', '" + Math.max(1, timeout.toMillis())
						+ "', true) WHERE current_setting('lock_timeout') = '0'")
			.flatMap((limited) -> !limited ? statement
					: statement.onErrorResume((ex) -> restore.onErrorComplete().then(Mono.error(ex))).then(restore));
	}

	private static boolean isPostgres(Connection connection) {
		return connection.getMetadata().getDatabaseProductName().equals("PostgreSQL");
	}

	private static Mono<Boolean> hasRow(Connection connection, String sql) {
		return Flux.defer(() -> connection.createStatement(sql).execute())
			.flatMap((result) -> result.map((row, metadata) -> true))
			.last(false);
	}

}
