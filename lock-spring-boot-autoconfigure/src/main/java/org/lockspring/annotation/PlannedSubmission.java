package org.lockspring.annotation;

import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;
import org.lockspring.LockLease;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockOperations;
import org.lockspring.internal.UsedLease;
import org.lockspring.internal.submission.Submission;
import org.lockspring.internal.submission.UnknownSenders;

/**
 * The lock of {@link RejectDuplicates}. It surrounds the other locks of its method, and
 * is kept for its {@code minHold} only after a success.
 *
 * @param request the complete request, whose key lacks the digest
 * @param user {@code null} to find the user in the request
 * @param content {@code null} to compare the arguments
 */
record PlannedSubmission(LockRequest request, @Nullable LockKeyExpression user, @Nullable LockKeyExpression content,
		UnknownSenders senders) {

	/** Run the rest of a call, unless it is a duplicate. */
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	@Nullable Object run(LockOperations operations, LockKeyExpression.Root call, boolean future,
			LockCallback<@Nullable Object, Throwable> rest) throws Throwable {
		Submission submission;
		LockRequest lock;
		try {
			submission = Submission.current(call.method(), call.args());
			lock = lock(submission, call);
		}
		catch (LockKeyException ex) {
			throw unidentified(ex);
		}
		LockCallback<@Nullable Object, Throwable> work = (lease) -> {
			try {
				Object result = rest.doWithLock(lease);
				if (future) {
					return Stages.of(result)
						.whenComplete((value, failure) -> end(lease, failure, submission.hasFailed(value)));
				}
				end(lease, null, submission.hasFailed(result) || submission.hasSentError());
				return result;
			}
			catch (Throwable ex) {
				end(lease, ex, true);
				throw ex;
			}
		};
		return future ? operations.executeAsync(lock, (lease) -> (CompletionStage<?>) work.doWithLock(lease))
				: operations.execute(lock, work);
	}

	LockRequest lock(Submission submission, LockKeyExpression.Root call) {
		return this.request
			.withKey(this.request.key() + ":" + submission.digest((this.user != null) ? this.user.keys(call) : null,
					(this.content != null) ? this.content.keys(call) : null, this.senders));
	}

	LockKeyException unidentified(LockKeyException ex) {
		return new LockKeyException("@RejectDuplicates of %s cannot identify the request: %s"
			.formatted(this.request.caller(), ex.getMessage()), ex.getCause());
	}

	/** A call whose outcome is unknown may have committed, so it counts as a success. */
	static void end(LockLease lease, @Nullable Throwable failure, boolean failed) {
		boolean unknown = failure instanceof LockOutcomeUnknownException
				|| (failure != null && failure.getCause() instanceof LockOutcomeUnknownException);
		if ((failed || failure != null) && !unknown && lease instanceof UsedLease used) {
			used.withdrawUse();
		}
	}

}
