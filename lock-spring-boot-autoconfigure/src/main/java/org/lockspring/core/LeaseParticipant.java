package org.lockspring.core;

import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;

/**
 * Is notified of every acquisition and release, and can prevent or delay them.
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
	 * Return whether the calling thread keeps data that this participant reads again when
	 * a lock has been {@linkplain #acquired acquired}.
	 * @return whether the fencing token must be claimed before
	 */
	default boolean keepsData() {
		return false;
	}

	/**
	 * Called when a lock was acquired, before the critical section runs. An exception
	 * releases the lock and reaches the caller.
	 * @param lease the new lease
	 */
	default void acquired(ManagedLease lease) {
	}

	/**
	 * Called when {@link #acquired} has thrown an exception, and the lock was released.
	 * @param refusal the exception
	 * @return {@code true} if this participant has removed the cause, so that it is worth
	 * acquiring the lock once more
	 */
	default boolean recovers(Throwable refusal) {
		return false;
	}

	/**
	 * Called when a transaction has acquired a lock that belongs to it, before the
	 * critical section runs. An exception rolls the transaction back and reaches the
	 * caller.
	 * @param lease the lease, which nobody can lose
	 */
	default void locked(LockLease lease) {
	}

	/**
	 * Called before the calling thread enters a lease again that a participant
	 * {@linkplain #kept() keeps} for it. An exception reaches the caller.
	 * @param lease the kept lease
	 */
	default void reentering(ManagedLease lease) {
	}

	/**
	 * Called before a thread works under a lease that was acquired elsewhere or earlier.
	 * An exception reaches the caller.
	 * @param lease the lease, which is not bound to the thread yet
	 */
	default void entering(ManagedLease lease) {
	}

	/**
	 * Called when the calling thread has finished its work under a lease, before any
	 * release. An exception means that this work is lost.
	 * @param lease the lease, which is no longer bound to the thread
	 */
	default void leaving(LockLease lease) {
	}

	/**
	 * Called when the last critical section of the lease has ended. Not called if the
	 * critical section has closed the lease itself.
	 * @param lease the lease
	 * @param release releases the lock
	 * @return {@code true} if the participant keeps the lock and calls {@code release}
	 * later
	 */
	default boolean keep(ManagedLease lease, Runnable release) {
		return false;
	}

	/**
	 * Return the leases that this participant keeps for the calling thread, which can
	 * enter them again.
	 * @return the leases
	 */
	default Collection<ManagedLease> kept() {
		return List.of();
	}

	/**
	 * Return the {@linkplain #kept() kept} leases of one key. This method is called for
	 * every acquisition, so a participant that can keep many leases overrides it.
	 * @param key the key, as it was requested
	 * @return the leases
	 */
	default Collection<ManagedLease> kept(String key) {
		Collection<ManagedLease> kept = kept();
		return kept.isEmpty() ? kept : kept.stream().filter((lease) -> lease.key().equals(key)).toList();
	}

}
