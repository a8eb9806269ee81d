package org.lockspring.jdbc.internal.fence;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.sql.internal.Snapshots;
import org.lockspring.transaction.internal.TransactionConflictException;

/**
 * Compares a transaction's snapshot with the newest claims, as other databases than MySQL
 * and MariaDB do by themselves.
 *
 * @param lock locks the rows of the claims without changing them, and returns their
 * newest versions
 * @param read returns the rows as the snapshot has them
 */
record SnapshotComparison(JdbcSession session, List<FenceClaim> claims, Supplier<Rows> lock, Supplier<Rows> read) {

	/**
	 * Leave the comparison to the transaction's first query, or else to its commit, if
	 * there has been none. Only a trigger can have taken the snapshot then, and the
	 * comparison would take it. Meanwhile the locked rows keep others out, and the claims
	 * are repeated before the commit.
	 */
	boolean postpone(Rows newest) {
		Snapshots seen = this.session.withConnection(Snapshots::of).filter(Snapshots::hasOnlyWritten).orElse(null);
		if (seen == null || !this.claims.stream()
			.allMatch((claim) -> newest.of(claim).size() == 1 && claim.follows(newest.of(claim).get(0)))) {
			return false;
		}
		seen.checkBeforeQuery(() -> require(this.lock.get()));
		return true;
	}

	/** Fail unless the snapshot has the work of all earlier holders. */
	void require(Rows newest) {
		findOutdated(newest).ifPresent((claim) -> {
			throw new TransactionConflictException(("The transaction has read data before it claimed '%s', and another "
					+ "holder has changed data since")
				.formatted(claim.resource()));
		});
	}

	Optional<FenceClaim> findOutdated(Rows newest) {
		// After the wait: this query takes the snapshot if there is none yet
		Rows snapshot = this.read.get();
		return this.claims.stream()
			.filter((claim) -> !claim.isCurrent(snapshot.of(claim), newest.of(claim)))
			.findFirst();
	}

	/** The result of one query. */
	@FunctionalInterface
	interface Rows {

		/** Return the row of a claim, if it has one. */
		List<SqlRow> of(FenceClaim claim);

	}

}
