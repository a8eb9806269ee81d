package org.lockspring.core;

/**
 * What happens to a caller that asks for a lock, and to its lease.
 *
 * @since 0.1.0
 * @see LeaseParticipant#observe
 */
public enum LeaseEvent {

	/**
	 * The caller begins to wait.
	 */
	WAITING,

	/**
	 * The caller holds the lock.
	 */
	ACQUIRED,

	/**
	 * The holder has ended the open transaction of an older holder.
	 */
	TOOK_OVER,

	/**
	 * The caller does not get the lock, because the lock was busy for the wait time.
	 */
	BUSY,

	/**
	 * The caller does not get the lock, because the store did not answer or has refused.
	 */
	UNAVAILABLE,

	/**
	 * The caller stopped waiting, because it was interrupted or cancelled.
	 */
	INTERRUPTED,

	/**
	 * The lease has to be renewed now.
	 */
	RENEWING,

	/**
	 * The store has renewed the lease.
	 */
	RENEWED,

	/**
	 * The store did not renew the lease. The library tries again while the lease lasts.
	 */
	NOT_RENEWED,

	/**
	 * The lock passes to the next caller of this process.
	 */
	HANDED_OVER,

	/**
	 * The critical section has ended, and nothing has read or claimed its fencing token.
	 */
	TOKEN_UNUSED,

	/**
	 * The lease has ended, and the lock was held until then.
	 */
	RELEASED,

	/**
	 * The lock was lost while the lease was open.
	 */
	LOST,

	/**
	 * A resource has refused the fencing token, because a later holder has used its own.
	 */
	STALE,

	/**
	 * A transaction is refused under the lock, and can be retried: its snapshot is too
	 * old, it has lost a deadlock, or a claim that it relied on was undone.
	 */
	CONFLICT,

	/**
	 * The claim of the fencing token has timed out, usually because the transaction of an
	 * older holder is still open.
	 */
	BLOCKED

}
