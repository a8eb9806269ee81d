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

	/** Return whether the caller's next attempt would repeat a commit. */
	boolean hasCommitted();

	/** Return how much longer the locks of this attempt may wait, all together. */
	Duration remainingWait();

	/**
	 * Note that a wait for a lock has ended. Any thread may call this.
	 * @param since the {@link System#nanoTime} at which it began
	 */
	void waited(long since);

}
