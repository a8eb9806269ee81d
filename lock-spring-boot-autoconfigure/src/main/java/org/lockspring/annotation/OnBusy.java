package org.lockspring.annotation;

/**
 * The reaction of a call whose lock is still busy after the wait time, or whose
 * {@link DistributedLock#once() once} work is already done. The method does not run in
 * either case.
 *
 * @since 0.1.0
 */
public enum OnBusy {

	/**
	 * Throw {@link org.lockspring.LockNotAcquiredException} if the lock is busy, and
	 * {@link org.lockspring.WorkAlreadyDoneException} if the work is already done. In the
	 * second case, a {@code void} listener method returns normally if that acknowledges
	 * its message or event.
	 */
	THROW,

	/**
	 * Return without running the method: an empty {@code Optional}, a future completed
	 * with {@code null}, an empty publisher, or {@code null} for any other type. A method
	 * whose result can be neither {@code null} nor empty, such as an {@code int}, stops
	 * the application at startup; {@code void} is allowed. A call still fails if the
	 * store is unavailable, or if the thread is interrupted while it waits for the lock.
	 */
	SKIP

}
