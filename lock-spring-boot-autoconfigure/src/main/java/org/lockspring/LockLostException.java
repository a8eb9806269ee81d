package org.lockspring;

import org.jspecify.annotations.Nullable;

/**
 * The lock was lost before the critical section ended, so another holder may have run at
 * the same time.
 * <p>
 * The library throws this exception when a transaction is about to commit. That
 * transaction is rolled back, and the call can be repeated. An attempt to extend a lost
 * lease throws it too. The caller of the critical section receives a
 * {@link LockOutcomeUnknownException} instead if a part of the work has already been
 * committed.
 * <p>
 * In {@link LockMode#CORRECTNESS}, the library also throws it when the holder re-enters
 * the lost lock, or sends its fencing token to another service. A section that returns
 * and was not one fenced transaction causes a {@code LockOutcomeUnknownException}.
 * <p>
 * In {@link LockMode#EFFICIENCY}, a critical section that returns normally causes no
 * exception. Its transactions still commit if the lock has no renewal, or with
 * {@code lock.efficiency.on-unavailable=run}.
 *
 * @since 0.1.0
 */
public class LockLostException extends LockException {

	/**
	 * Create an exception.
	 * @param message what happened, with the key
	 */
	public LockLostException(String message) {
		this(message, null);
	}

	/**
	 * Create an exception.
	 * @param message what happened, with the key
	 * @param cause the exception that revealed the loss, if there is one
	 */
	public LockLostException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
