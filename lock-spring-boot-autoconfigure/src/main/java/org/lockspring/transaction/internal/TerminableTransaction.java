package org.lockspring.transaction.internal;

import java.util.Optional;

/** A transaction whose connection the next holder of one of its locks may end. */
public interface TerminableTransaction {

	/**
	 * After a transaction that is not known to have committed, find out whether a
	 * successor may have ended it. May ask the lock store.
	 * @param failed whether its commit or rollback has failed
	 * @return a lease that is lost, if the connection has ended
	 */
	Optional<Claimant> findLoss(boolean failed);

	/** Return whether its commit may have reached the driver. JPA flushes before that. */
	boolean mayHaveSentCommit();

	/** Note that its thread begins another transaction, or resumes one. */
	void betweenInnerTransactions();

	/** Note the commit, before any callback uses the connection. */
	void committed();

	/** Keep a successor from ending the connection once somebody else has it. */
	void beforeConnectionReturns();

}
