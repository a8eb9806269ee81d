package org.lockspring;

import org.jspecify.annotations.Nullable;

/**
 * The lock was lost before the critical section ended, so another holder may have run at
 * the same time.
 * <p>
 * In {@link LockMode#CORRECTNESS}, the library throws this exception when a transaction
 * is about to commit. That transaction is rolled back, and the call can be repeated. The
 * library also throws it when the holder re-enters the lost lock, or sends its fencing
 * token to another service. The caller of the critical section receives a
 * {@link LockOutcomeUnknownException} instead if a part of the work has already been
 * committed, or if the section returns and was not one fenced transaction.
 * <p>
 * In both modes, an attempt to extend a lost lease throws this exception. In
 * {@link LockMode#EFFICIENCY}, the loss itself rolls nothing back, and a critical section
 * that returns normally causes no exception.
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
