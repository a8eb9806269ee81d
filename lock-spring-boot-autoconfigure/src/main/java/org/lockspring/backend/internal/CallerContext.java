package org.lockspring.backend.internal;

import java.util.List;

/**
 * State of the calling thread that outlives transactions, such as an open-in-view
 * persistence context. A transaction that the library begins must neither store nor
 * discard it unasked.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface CallerContext {

	/**
	 * Prepare for a transaction that the library is about to begin or join on this
	 * thread.
	 * @return one scope for each piece of state to protect, which the caller must close
	 */
	List<Scope> protect();

	/**
	 * Return an idle connection to its pool, because the calling thread is about to wait.
	 * @return {@code false} if the state has a connection that it must keep
	 */
	default boolean returnConnection() {
		return true;
	}

	/**
	 * The protection during one transaction.
	 */
	interface Scope {

		/**
		 * Note that the transaction has its locks, and that application code runs next.
		 */
		default void locked() {
		}

		/**
		 * Prepare for the rollback of a new transaction that did not get all its locks.
		 * @param rollback rolls the connection back ahead of the transaction manager
		 */
		default void abandon(Runnable rollback) {
		}

		/**
		 * End the protection after the transaction has ended or failed to begin.
		 */
		void close();

	}

}
