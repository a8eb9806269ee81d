package org.lockspring.internal.delivery;

import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.TransactionConflict;

/**
 * How locks have ended a failed listener. {@link RetryableLockFailures} decides it, as it
 * does for retries and for the HTTP status.
 */
enum LockOutcome {

	/** The work of a {@code once} method had been committed before. */
	DUPLICATE,

	/** The refused call has committed nothing, and waiting can help. */
	REFUSED,

	/** The call has committed, or may have, so it must not be repeated. */
	COMMITTED,

	/** No waiting helps, as with a missing table or a sender's stale token. */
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
		if (causes(failure).flatMap((cause) -> Stream.concat(Stream.of(cause), Stream.of(cause.getSuppressed())))
			.anyMatch(LockOutcomeUnknownException.class::isInstance)) {
			return COMMITTED;
		}
		Throwable lock = lockFailure(failure);
		if (lock == null) {
			return NONE;
		}
		RuntimeException refusal = RetryableLockFailures.findRefusal(lock);
		if (refusal instanceof WorkAlreadyDoneException) {
			return causes(failure).takeWhile((cause) -> !cause.equals(lock)).allMatch(wrapper::isInstance) ? DUPLICATE
					: INCURABLE;
		}
		return (refusal != null) ? REFUSED : INCURABLE;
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
