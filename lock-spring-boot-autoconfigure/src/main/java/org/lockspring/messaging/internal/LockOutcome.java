package org.lockspring.messaging.internal;

import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockUnavailableException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.NotHeld;
import org.lockspring.internal.report.Risk;

/**
 * How locks have ended a failed listener. A message waits in more cases than
 * {@link RetryableLockFailures} retries a call, because no caller would send it again.
 */
enum LockOutcome {

	/** The work of a {@code once} method had been committed before. */
	DUPLICATE,

	/** A lock or its store has refused a call that has committed nothing. */
	REFUSED,

	/** A lock or its store has refused a later step of a call that has committed. */
	REFUSED_AFTER_COMMIT,

	/** A lock was lost, and nobody knows how much of the call has committed. */
	UNKNOWN,

	/** The library has refused a mistake, which a corrected program will not have. */
	MISTAKE,

	/** No waiting helps, as with a sender's stale token or an expired named lock. */
	INCURABLE,

	/** No lock has caused the failure. */
	NONE;

	/** Causes may form a cycle. */
	private static final int MAX_CAUSES = 100;

	/**
	 * Classify a failure.
	 * @param wrapper the type in which the container wraps exceptions. Any other one says
	 * that the application takes a duplicate for a failure
	 */
	static LockOutcome of(Throwable failure, Class<? extends Throwable> wrapper) {
		if (causes(failure).anyMatch(LockOutcome::isMistake)) {
			return MISTAKE;
		}
		Throwable lock = lockFailure(failure);
		if (lock != null && NotHeld.marks(lock)) {
			return INCURABLE;
		}
		if (causes(failure).flatMap((cause) -> Stream.concat(Stream.of(cause), Stream.of(cause.getSuppressed())))
			.anyMatch(LockOutcomeUnknownException.class::isInstance)) {
			return (lock instanceof LockNotAcquiredException || lock instanceof LockUnavailableException)
					? REFUSED_AFTER_COMMIT : UNKNOWN;
		}
		if (lock == null) {
			return NONE;
		}
		RuntimeException refusal = RetryableLockFailures.findRefusal(lock);
		if (refusal instanceof WorkAlreadyDoneException) {
			return causes(failure).takeWhile((cause) -> !cause.equals(lock)).allMatch(wrapper::isInstance) ? DUPLICATE
					: INCURABLE;
		}
		// A wrong password or a missing table would fail every other message too
		return (refusal != null || lock instanceof LockUnavailableException) ? REFUSED : INCURABLE;
	}

	/** A blank id is a fault of one message, which must not hold up the others. */
	private static boolean isMistake(Throwable failure) {
		return failure instanceof InvalidLockDefinitionException refusal
				&& !refusal.getRemedy().contains(Risk.BLANK_KEY_PART.property());
	}

	/** Return whether the message waits, without a limit. */
	boolean waits() {
		return this == REFUSED || this == REFUSED_AFTER_COMMIT || this == MISTAKE;
	}

	/** The outermost one decides: a sender's stale token stays stale. */
	static @Nullable Throwable lockFailure(Throwable failure) {
		return causes(failure)
			.filter((cause) -> cause instanceof LockException || cause instanceof StaleFencingTokenException
					|| cause instanceof TransactionConflict)
			.findFirst()
			.orElse(null);
	}

	static Stream<Throwable> causes(Throwable failure) {
		return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
	}

}
