package org.lockspring.core;

import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;

/**
 * Is notified of every acquisition, and can prevent it.
 *
 * @since 0.1.0
 */
public interface LeaseParticipant {

	/**
	 * Called before the caller waits for a lock that it does not hold yet.
	 * @param request the request
	 */
	default void acquiring(LockRequest request) {
	}

	/**
	 * Called on the thread of a caller, with the thread locals of a subscriber if there
	 * is one. If the caller does not hold the lock yet, the consumer receives
	 * {@link LeaseEvent#WAITING}, then {@link LeaseEvent#ACQUIRED} or the reason why the
	 * caller does not get the lock, and later the end of the lease. Events after the end
	 * have no meaning.
	 * <p>
	 * Any thread may call the consumer, also several at once, and must not be blocked.
	 * Exceptions are logged and do not affect the lock.
	 * @param request the complete request
	 * @param backend the name of the backend, for example {@code redis}
	 * @return receives the events; {@code null} to receive none
	 */
	default @Nullable Consumer<LeaseEvent> observe(LockRequest request, String backend) {
		return null;
	}

	/**
	 * Called when a lock was acquired, before the critical section runs. An exception
	 * releases the lock and reaches the caller.
	 * @param lease the new lease
	 */
	default void acquired(LockLease lease) {
	}

	/**
	 * Called when a transaction has acquired a lock that belongs to it, before the
	 * critical section runs. An exception rolls the transaction back and reaches the
	 * caller.
	 * @param lease the lease, which nobody can lose
	 */
	default void locked(LockLease lease) {
	}

}
