package org.lockspring.annotation.internal.method;

import java.lang.reflect.Method;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.core.LockOperations;

import org.springframework.core.annotation.MergedAnnotation;

/**
 * Decides with locks of its own whether a call is let in to the other locks of its
 * method. A method with {@link RejectDuplicates} has one.
 */
public interface SubmissionGuard {

	/** Return the request that stands for its locks in the checks at startup. */
	LockRequest request();

	/** Return the expressions that it evaluates. */
	Stream<LockKeyExpression> keys();

	/**
	 * Run the rest of a call, or refuse it.
	 * @param future whether the work ends with the future that the method returns
	 */
	@Nullable Object pass(LockOperations operations, LockKeyExpression.Root call, boolean future, RemainingInvocation rest)
			throws Throwable;

	/** Obtain its beans now, so that no call has to create them. */
	void obtainBeans();

	/** Return this guard for a reactive method. */
	ReactiveSubmissionGuard reactive();

	/** Prepares the guard of a method, once for all calls. */
	interface Planner {

		SubmissionGuard prepare(MergedAnnotation<DistributedLock> declaration, Method method, Class<?> type);

	}

}
