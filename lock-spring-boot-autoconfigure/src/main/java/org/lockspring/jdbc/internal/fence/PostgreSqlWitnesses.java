package org.lockspring.jdbc.internal.fence;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.LostTransactions;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.ClaimStatus;

import org.springframework.dao.DataAccessException;

/**
 * Witnesses as advisory locks of the transaction, with random keys. Whatever undoes a
 * claim releases such a lock too.
 */
final class PostgreSqlWitnesses {

	private static final Log logger = LogFactory.getLog(PostgreSqlWitnesses.class);

	/** PostgreSQL plans for 64 locks in a transaction, and marks may need 49. */
	private static final int MAX_LATER_CLAIMS = 16;

	private static final Duration REFUSAL_MEMORY = Duration.ofMinutes(1);

	// A transaction may run with another role. Lookalikes lack such locks, or ignore them
	private static final String IS_AVAILABLE = """
			SELECT 1 WHERE version() LIKE 'PostgreSQL%' AND version() NOT LIKE '%-YB-%'
				AND has_function_privilege('public', 'pg_try_advisory_xact_lock(bigint)', 'EXECUTE')
				AND has_function_privilege('public', 'pg_try_advisory_xact_lock_shared(bigint)', 'EXECUTE')""";

	// Shared, so that borrowers do not take each other for the owner. The locking clause
	// keeps a proxy from sending the query to a replica, where every witness is free
	private static final String IS_FREE = "SELECT 1 WHERE pg_try_advisory_xact_lock_shared(:witness) FOR SHARE";

	/** By URL, because a router has several databases. */
	private final Map<String, Availability> databases = new ConcurrentHashMap<>();

	/** Begin to take witnesses in the transaction of a session. */
	WitnessSource begin(JdbcSession session) {
		String url = session.url();
		Availability known = this.databases.get(url);
		if (known == null || (!known.available() && known.forgotten().hasPassed())) {
			known = new Availability(isAvailable(session), ClaimDeadline.after(REFUSAL_MEMORY));
			this.databases.put(url, known);
		}
		return known.available() ? new Locks(url) : WitnessSource.NONE;
	}

	private static boolean isAvailable(JdbcSession session) {
		try {
			return !session.withSavepoint(() -> session.query(IS_AVAILABLE)).isEmpty();
		}
		catch (DataAccessException ex) {
			if (LostTransactions.isDisconnection(ex)) {
				throw ex;
			}
			logger.debug("The database does not tell whether advisory locks are allowed", ex);
			return false;
		}
	}

	private record Availability(boolean available, ClaimDeadline forgotten) {
	}

	/** The locks of one transaction. */
	private final class Locks implements WitnessSource {

		private final String url;

		/** A claim that is made again takes the same lock again. */
		private final Map<FenceClaim, Lock> later = new HashMap<>(2);

		Locks(String url) {
			this.url = url;
		}

		@Override
		public @Nullable Witness take(FenceClaim claim, boolean lasting, Predicate<ClaimAdditions> send) {
			if (!lasting && this.later.size() >= MAX_LATER_CLAIMS && !this.later.containsKey(claim)) {
				return WitnessSource.NONE.take(claim, false, send);
			}
			Lock lock = lasting ? newLock(true) : this.later.computeIfAbsent(claim, (absent) -> newLock(false));
			try {
				return send.test(new ClaimAdditions(List.of(), "", "pg_try_advisory_xact_lock(:witness)",
						Map.of("witness", lock.key()))) ? lock : null;
			}
			catch (UnusableTableException ex) {
				// The privilege may have been revoked
				PostgreSqlWitnesses.this.databases.remove(this.url);
				throw ex;
			}
		}

		private Lock newLock(boolean lasting) {
			return new Lock(ThreadLocalRandom.current().nextLong(), lasting, this.url, PostgreSqlWitnesses.this);
		}

	}

	private record Lock(long key, boolean lasting, String url, PostgreSqlWitnesses all) implements Witness {

		@Override
		public ClaimStatus ask(JdbcSession session, BooleanSupplier confirmed) {
			boolean sameUrl = this.url.equals(session.url());
			// Another database may not allow the question
			if (!sameUrl && !(this.all.begin(session) instanceof Locks)) {
				return ClaimStatus.NONE;
			}
			if (session.query(IS_FREE, Map.of("witness", this.key)).isEmpty()) {
				return ClaimStatus.HELD;
			}
			return !sameUrl ? ClaimStatus.NONE : this.lasting ? ClaimStatus.LOST : ClaimStatus.DOUBTFUL;
		}

	}

}
