package org.lockspring;

import org.jspecify.annotations.Nullable;

/**
 * A lock for {@link LockMode#CORRECTNESS} was lost while its critical section ran, and
 * the section was not one fenced transaction. A single fenced transaction can end with
 * this exception too, if the lock was lost and the database connection was ended during
 * the commit.
 * <p>
 * Unlike after a {@link LockLostException}, something may have taken effect: that commit,
 * an earlier transaction of the section, writes without a transaction or in one that no
 * guard watches, and calls to other systems. Another holder may have run at the same
 * time. Check the data before you repeat the call.
 * <p>
 * As a suppressed exception, this exception marks a lock failure that must not be
 * retried, such as a busy lock or an outage, because the failure follows a commit of the
 * critical section or comes from an after-commit callback.
 *
 * @since 0.1.0
 */
public class LockOutcomeUnknownException extends LockException {

	/**
	 * Create an exception.
	 * @param message what happened, with the key
	 * @param cause the loss of the lock, or the exception that it caused; {@code null}
	 * for a suppressed mark
	 */
	public LockOutcomeUnknownException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
