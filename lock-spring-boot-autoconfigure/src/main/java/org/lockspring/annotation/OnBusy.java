package org.lockspring.annotation;

/**
 * What a call does if its lock is still busy after the wait time. The method does not run
 * in either case.
 *
 * @since 0.1.0
 */
public enum OnBusy {

	/**
	 * Throw {@link org.lockspring.LockNotAcquiredException}.
	 */
	THROW,

	/**
	 * Return without running the method: an empty {@code Optional}, a future completed
	 * with {@code null}, an empty publisher, or {@code null} for any other type. A method
	 * with a primitive return type stops the application at startup.
	 */
	SKIP

}
