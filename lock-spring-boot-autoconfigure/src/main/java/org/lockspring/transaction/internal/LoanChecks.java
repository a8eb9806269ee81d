package org.lockspring.transaction.internal;

/** The steps that let a transaction write under a {@link BorrowedClaim}. */
@FunctionalInterface
public interface LoanChecks {

	/**
	 * Begin the loan, before the borrower's code runs.
	 * @param lasting whether a statement that is sent now cannot be undone
	 */
	default void begin(boolean lasting) {
	}

	/**
	 * Keep the claim in force until the borrower's transaction has ended.
	 * @return {@code false} if it is too late for that
	 */
	boolean secure();

	/** Return whether the claim protects writes that belong to no transaction. */
	default boolean coversTrailingWrites() {
		return true;
	}

}
