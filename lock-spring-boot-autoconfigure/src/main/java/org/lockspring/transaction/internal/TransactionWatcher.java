package org.lockspring.transaction.internal;

import java.time.Duration;

import org.springframework.transaction.TransactionStatus;

/**
 * A caller that repeats failed calls, and therefore follows its thread's commits.
 *
 * @see TransactionState#setWatcher
 */
public interface TransactionWatcher {

	/** Note that this thread has begun a transaction. */
	void begun(TransactionStatus status);

	/** Note that this thread has committed a transaction that can write. */
	void committed();

	/** Return how long a lock should wait if its refusal would repeat a commit. */
	Duration waitAfterCommit();

}
