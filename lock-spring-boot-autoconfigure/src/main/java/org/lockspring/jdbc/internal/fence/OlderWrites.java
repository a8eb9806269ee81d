package org.lockspring.jdbc.internal.fence;

import java.util.Map;
import java.util.concurrent.TimeUnit;

import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.internal.BuiltInDialects;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.TransactionConflictException;

/**
 * Finds an older holder that has committed while the only claim of a token was undone.
 * The next claim would accept that row, and its transaction could then write a value that
 * was read under the first claim.
 * <p>
 * A claim cannot return the version that it has replaced, so the row's age decides.
 */
final class OlderWrites {

	/** A slow response leaves the answer open. */
	private static final int ATTEMPTS = 10;

	// Unlike a query, an upsert waits for an insert, and never scans at SERIALIZABLE
	private static final String POSTGRESQL = "{fence_lock}, "
			+ "CAST(EXTRACT(EPOCH FROM {time} - updated_at) * 1000000 AS BIGINT)";

	// A difference of local times would include a change of the zone's offset
	private static final String INNODB = """
			SELECT token, owner, namespace, updated_at,
				FLOOR((UNIX_TIMESTAMP({time}) - UNIX_TIMESTAMP(updated_at)) * 1000000)
			FROM lock_fence WHERE resource = :resource FOR UPDATE""";

	private static final int AGE_COLUMN = 4;

	private OlderWrites() {
	}

	/** Other databases stamp a row with the start of its transaction, or may do so. */
	static boolean canBeFound(JdbcSession session) {
		return session.isInnoDb() || BuiltInDialects.isPostgreSql(session.dialect());
	}

	/**
	 * Lock the row of a claim in an open transaction, and fail if an older token has been
	 * written to it since a {@link System#nanoTime}.
	 */
	static void requireNone(FenceTable table, FenceClaim claim, long since) {
		JdbcSession session = table.session();
		Map<String, ?> parameters = table.row(claim);
		if (session.isInnoDb()) {
			session.insertUnlessPresent(table.added().insert(), parameters);
		}
		for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
			long sent = System.nanoTime();
			SqlRow row = session.query(session.isInnoDb() ? INNODB : POSTGRESQL, parameters).get(0);
			long received = System.nanoTime();
			long age = TimeUnit.MICROSECONDS.toNanos(row.number(AGE_COLUMN));
			// The claim itself refuses a newer token
			if (row.number(0) >= claim.token().value() || age > received - since) {
				return;
			}
			if (age <= sent - since) {
				break;
			}
		}
		throw new TransactionConflictException(
				("An older holder of '%s' has committed after a rollback or an error had undone the claim of this "
						+ "one. Data that was read before may be outdated")
					.formatted(claim.resource()),
				"Release the lock, and retry the whole call", null);
	}

}
