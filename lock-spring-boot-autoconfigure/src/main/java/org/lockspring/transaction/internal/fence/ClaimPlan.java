package org.lockspring.transaction.internal.fence;

import java.util.Set;

/**
 * The safety checks of one {@link Claim}. Each costs a request, so it is skipped where
 * something else has the same effect. {@code ClaimPlanTests} lists every case.
 *
 * @param comparesSnapshot whether the guard refuses a transaction whose snapshot is older
 * than another holder's claim
 * @param lookup when to look for the {@link InnerCommitRecord} of a newer holder
 * @param needsRecord whether the borrowers of this claim must write such a record
 * @param repeatsClaim whether the owner claims again before its commit
 * @param mayDefer whether a borrower may leave the claim to its commit
 */
record ClaimPlan(boolean comparesSnapshot, Lookup lookup, boolean needsRecord, boolean repeatsClaim, boolean mayDefer) {

	static ClaimPlan of(Occasion occasion, Set<Fact> facts) {
		boolean onAcquire = facts.contains(Fact.CLAIMS_ON_ACQUIRE);
		// Only a committed claim survives a rollback, and keeps older holders out for
		// good
		boolean tokenCommitted = occasion == Occasion.BEGIN && facts.contains(Fact.TOKEN_COMMITTED);
		// Every older holder has finished before the transaction reads
		boolean readsFreshData = switch (occasion) {
			case SOLE -> onAcquire || facts.contains(Fact.READS_AFTER_CLAIM);
			case BEGIN -> tokenCommitted;
			case INSIDE -> facts.contains(Fact.BEGAN_AFTER_CLAIM);
		};
		// An error or a rollback to a savepoint can undo any other claim
		boolean lasts = occasion != Occasion.INSIDE && facts.contains(Fact.KEEPS_FIRST_CLAIM);
		// A stale holder that reads only under its claim sees a newer holder's commit,
		// and
		// so overwrites nothing
		boolean readsOnlyUnderClaim = occasion == Occasion.SOLE && !facts.contains(Fact.KEEPS_DATA);
		Lookup lookup = readsOnlyUnderClaim ? Lookup.NEVER : tokenCommitted ? Lookup.WITH_CLAIM : Lookup.AT_COMMIT;
		return new ClaimPlan(!readsFreshData, lookup, !tokenCommitted, !lasts, tokenCommitted);
	}

	/** How a lease and a transaction meet. */
	enum Occasion {

		/** The transaction has just begun, and is the lease's entire critical section. */
		SOLE,

		/** Another transaction has just begun under the lease. */
		BEGIN,

		/** The lease is acquired or entered inside the open transaction. */
		INSIDE

	}

	/** What is known when they meet. */
	enum Fact {

		/**
		 * A lease commits a claim when it is acquired, unless its sole transaction
		 * {@linkplain #READS_AFTER_CLAIM needs none}, or it is acquired inside one.
		 */
		CLAIMS_ON_ACQUIRE,

		/**
		 * Leases claim on acquisition, and this one's token is committed at the guard: by
		 * that claim, or by an earlier transaction.
		 */
		TOKEN_COMMITTED,

		/** The transaction is known to have begun after the claim on acquisition. */
		BEGAN_AFTER_CLAIM,

		/** The thread may have data from before the transaction, such as JPA entities. */
		KEEPS_DATA,

		/** {@link org.lockspring.fencing.FencingGuard#readsAfterClaim()}. */
		READS_AFTER_CLAIM,

		/** {@link org.lockspring.fencing.FencingGuard#keepsFirstClaim()}. */
		KEEPS_FIRST_CLAIM

	}

	enum Lookup {

		NEVER,

		/**
		 * In the request of an owner's first claim, whose row lock then keeps newer
		 * holders from committing. If the guard cannot do that, or the transaction
		 * borrows, as {@link #AT_COMMIT}.
		 */
		WITH_CLAIM,

		AT_COMMIT

	}

}
