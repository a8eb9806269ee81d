package org.lockspring;

import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.TransactionConflict;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Matches the lock failures that have committed nothing and can succeed on a retry: a
 * busy lock, a {@linkplain LockUnavailableException#isRetryable() transient} outage, a
 * {@linkplain LockLostException lost lock}, a {@linkplain StaleFencingTokenException
 * refused fencing token}, and a lock that is refused because the open transaction has an
 * old snapshot. That last case needs a retry around the transaction. A
 * {@link org.lockspring.fencing.FencingTokenRegressionException} matches too, although it
 * usually recurs until the tokens are repaired, so limit the attempts. Use this predicate
 * with Resilience4j, Spring Retry, {@code RetryPolicy} or Reactor.
 * {@link LockRetryPredicate} adapts it to the {@code @Retryable} of Spring Framework 7.
 * <p>
 * It does not match if the failure has left an annotated method or callback that has
 * already committed under a {@link LockMode#CORRECTNESS} lock, or an after-commit
 * callback. Nor does it match a lost lock after a commit under that lock. Otherwise, it
 * cannot know of:
 * <ul>
 * <li>earlier commits outside such a method or callback: without a lock, under an
 * {@link LockMode#EFFICIENCY} lock, or under a lease from {@code acquire} or a
 * {@code LockRegistry}</li>
 * <li>effects that no guard sees, such as an auto-commit statement or an email</li>
 * </ul>
 * Therefore, retry code that is a single transaction, or whose earlier steps are
 * idempotent.
 *
 * @since 0.1.0
 */
public final class RetryableLockFailures implements Predicate<Throwable>, AopInfrastructureBean {

	/** Create a predicate. It is stateless and thread-safe. */
	public RetryableLockFailures() {
	}

	@Override
	public boolean test(Throwable failure) {
		RuntimeException refusal = findRefusal(failure);
		return refusal != null && !(refusal instanceof WorkAlreadyDoneException);
	}

	/**
	 * Return the exception with which a lock has refused a call that has committed
	 * nothing, within the limits of this class.
	 * <p>
	 * Only {@link CompletionException} and {@link ExecutionException} are unwrapped. Any
	 * other wrapper, such as that of a failed commit or of MyBatis, says nothing about
	 * earlier statements. A call does not count as refused if any of its causes or
	 * suppressed exceptions is a {@link LockOutcomeUnknownException} or an
	 * {@link InterruptedException}.
	 * @param failure the exception of the call
	 * @return an exception that this predicate matches, or a
	 * {@link WorkAlreadyDoneException} about the requested work, which no retry changes;
	 * otherwise {@code null}
	 */
	public static @Nullable RuntimeException findRefusal(Throwable failure) {
		if (rulesOutRetry(failure, Collections.newSetFromMap(new IdentityHashMap<>()))) {
			return null;
		}
		Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
		Throwable current = failure;
		while (current != null && seen.add(current) && !hidesLoss(current)) {
			if (!(current instanceof CompletionException || current instanceof ExecutionException)) {
				return isRefusal(current) ? (RuntimeException) current : null;
			}
			current = current.getCause();
		}
		return null;
	}

	private static boolean isRefusal(Throwable failure) {
		return isLoss(failure) || failure instanceof LockNotAcquiredException || failure instanceof TransactionConflict
				|| (failure instanceof LockUnavailableException unavailable && unavailable.isRetryable())
				|| (failure instanceof WorkAlreadyDoneException done && !done.isFromInnerCall());
	}

	private static boolean isLoss(Throwable failure) {
		return failure instanceof LockLostException || failure instanceof StaleFencingTokenException;
	}

	/**
	 * A critical section checks for earlier commits only if it fails with the loss
	 * itself. To any other exception, it only adds the loss as a suppressed one.
	 */
	private static boolean hidesLoss(Throwable failure) {
		return !isLoss(failure) && Arrays.stream(failure.getSuppressed()).anyMatch(RetryableLockFailures::isLoss);
	}

	/**
	 * Suppressed exceptions count, because a refusal replaces the exception of its
	 * critical section, and keeps it there.
	 */
	private static boolean rulesOutRetry(Throwable failure, Set<Throwable> seen) {
		return failure instanceof LockOutcomeUnknownException || failure instanceof InterruptedException
				|| (seen.add(failure)
						&& Stream.concat(Stream.ofNullable(failure.getCause()), Arrays.stream(failure.getSuppressed()))
							.anyMatch((related) -> rulesOutRetry(related, seen)));
	}

}
