package org.lockspring.annotation;

import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockOperations;
import org.lockspring.internal.submission.Submission;

/**
 * Runs a blocking method, or one that returns a future, unless the call is a duplicate.
 *
 * @param future whether the work ends with the future that the method returns
 */
@SuppressWarnings("NullAway") // it does not see that a callback may return null
record SubmittedCall(LockOperations operations, SubmissionLocks locks, boolean future, Rest rest) {

	static @Nullable Object run(PlannedSubmission planned, LockOperations operations, LockKeyExpression.Root call,
			boolean future, Rest rest) throws Throwable {
		Submission submission;
		try {
			submission = Submission.current(planned.method(), call.args());
		}
		catch (LockKeyException ex) {
			throw planned.outsideOfRequest(ex);
		}
		SubmissionLocks locks = planned.locks(submission, call, planned.key(call));
		if (locks == null) {
			return rest.proceed();
		}
		SubmittedCall submitted = new SubmittedCall(operations, locks, future, rest);
		try {
			return submitted.hold(locks.sent(), submitted::holdArguments);
		}
		catch (LockNotAcquiredException ex) {
			throw locks.explain(ex);
		}
	}

	private @Nullable Object holdArguments() throws Throwable {
		LockRequest arguments = this.locks.arguments();
		try {
			return (arguments != null) ? hold(arguments, this::work) : work();
		}
		catch (RuntimeException ex) {
			if (this.locks.isOfAnother(ex)) {
				return work();
			}
			if (!this.locks.hasStarted()) {
				this.locks.end(ex, true);
			}
			throw ex;
		}
	}

	private @Nullable Object hold(LockRequest lock, Rest inner) throws Throwable {
		LockCallback<@Nullable Object, Throwable> callback = (lease) -> {
			this.locks.acquired(lease);
			return inner.proceed();
		};
		return this.future
				? this.operations.executeAsync(lock, (lease) -> (CompletionStage<?>) callback.doWithLock(lease))
				: this.operations.execute(lock, callback);
	}

	private @Nullable Object work() throws Throwable {
		this.locks.start();
		try {
			Object result = this.rest.proceed();
			if (this.future) {
				return Stages.of(result)
					.whenComplete((value, failure) -> this.locks.end(failure, this.locks.isFailure(value)));
			}
			this.locks.end(null, this.locks.isFailure(result) || this.locks.hasSentError());
			return result;
		}
		catch (Throwable ex) {
			this.locks.end(ex, true);
			throw ex;
		}
	}

	/** The rest of a call. */
	interface Rest {

		@Nullable Object proceed() throws Throwable;

	}

}
