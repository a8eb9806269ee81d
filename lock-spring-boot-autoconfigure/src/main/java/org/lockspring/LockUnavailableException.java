package org.lockspring;

import org.jspecify.annotations.Nullable;

/**
 * The store or the database did not answer, or it refused the request, so it is not known
 * who holds the lock. If an acquisition fails in this way, the critical section does not
 * run.
 * <p>
 * The library also throws this exception if the application is shutting down, if a guard
 * cannot take the claim of a fencing token, and if a reactive transaction is refused a
 * lock because of its old snapshot.
 *
 * @since 0.1.0
 */
public class LockUnavailableException extends LockException {

	private final boolean retryable;

	/**
	 * Create an exception.
	 * @param message what happened, with the key and the remedy
	 * @param cause what the store's driver reported
	 * @param retryable whether the same call can succeed later without a change of the
	 * configuration
	 */
	public LockUnavailableException(String message, @Nullable Throwable cause, boolean retryable) {
		super(message, cause);
		this.retryable = retryable;
	}

	/**
	 * Return whether the same call can succeed later without a change of the
	 * configuration. Within the wait time, the library itself repeats an acquisition that
	 * has failed at the store in this way. The library does not acquire the lock again
	 * after a failed claim of the fencing token.
	 * @return {@code false}, for example, if the user lacks rights, a table is missing,
	 * or the application is shutting down
	 */
	public boolean isRetryable() {
		return this.retryable;
	}

}
