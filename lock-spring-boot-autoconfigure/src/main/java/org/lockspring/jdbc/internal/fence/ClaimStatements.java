package org.lockspring.jdbc.internal.fence;

import java.time.Duration;
import java.util.function.Predicate;

import org.lockspring.sql.internal.FenceClaim;

/**
 * How a claim treats an older holder's open transaction. A {@link #PLAIN} one waits for
 * it. Those of {@link StaleTransactions#claimsOf} end it, and mark their own.
 */
public interface ClaimStatements {

	ClaimStatements PLAIN = new Plain();

	/** Claim in auto-commit mode. */
	void claimAndCommit(FenceTable table, FenceClaim claim, Duration timeout);

	/** As {@link FenceTable#claimInTransaction}. */
	void claimInTransaction(FenceTable table, FenceClaim claim, boolean hasRead, Duration timeout);

	/** As {@link FenceTable#claimAndCheck}. */
	boolean claimAndCheck(FenceTable table, FenceClaim claim);

	/**
	 * Return what one caller does whenever its poll finds the row blocked. That needs
	 * auto-commit, and tells whether the row stays blocked.
	 */
	Predicate<FenceTable> whenBlocked(FenceClaim claim);

	/** Its waits end with the query timeout of the table's session. */
	final class Plain implements ClaimStatements {

		@Override
		public void claimAndCommit(FenceTable table, FenceClaim claim, Duration timeout) {
			table.claim(claim, true);
		}

		@Override
		public void claimInTransaction(FenceTable table, FenceClaim claim, boolean hasRead, Duration timeout) {
			table.claimInTransaction(claim, hasRead, false);
		}

		@Override
		public boolean claimAndCheck(FenceTable table, FenceClaim claim) {
			return table.claimAndCheck(claim);
		}

		@Override
		public Predicate<FenceTable> whenBlocked(FenceClaim claim) {
			return (table) -> true;
		}

	}

}
