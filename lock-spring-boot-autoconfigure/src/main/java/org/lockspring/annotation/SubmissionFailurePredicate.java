package org.lockspring.annotation;

/**
 * Tells {@link RejectDuplicates} that a result is a failure although its status is not,
 * such as status 200 with <code>{"code": 500}</code>. The user can then send the request
 * again at once. Declare it as a bean; of several, one verdict suffices.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface SubmissionFailurePredicate {

	/**
	 * Return whether a guarded method has failed. This is called with the value of a
	 * future, with each value of a publisher, and with both a {@code ResponseEntity} and
	 * its body. It must not block. An exception is reported, and the result then counts
	 * as a success: the remaining predicates are not asked.
	 * @param result a result of any guarded method
	 * @return whether the same request may run again
	 */
	boolean isFailure(Object result);

}
