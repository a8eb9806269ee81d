package org.lockspring.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.lockspring.annotation.internal.method.LockedMethodHints;

import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.core.annotation.AliasFor;

/**
 * Rejects a double submission to a handler method of Spring MVC or WebFlux. If a user
 * sends the same request again while the first one runs, or {@linkplain #within soon
 * after} it, the method does not run: the call fails with a
 * {@link org.lockspring.LockNotAcquiredException}, which is answered with status 409,
 * unless the application handles the exception itself or sets
 * {@code lock.problem-details.enabled=false}.
 * <p>
 * After a failure, the user can send the request again at once. A failure is an
 * exception, a response with an error status, a binding error, or a result that a
 * {@link SubmissionFailurePredicate} names. A
 * {@link org.lockspring.LockOutcomeUnknownException} counts as a success, because the
 * call may have committed.
 * <p>
 * Two requests are equal if all that the client has sent is, except for what is known to
 * change with each click, such as tracing headers. The store and the log only see SHA-256
 * digests. A request that cannot be compared runs, and is reported; a call outside of a
 * request causes a {@link org.lockspring.LockKeyException}.
 * <p>
 * If the client of a reactive method disconnects, the method is cancelled at once only if
 * its R2DBC transaction is then rolled back. Otherwise it goes on to its first value, at
 * most until {@link #within} has passed.
 * <p>
 * It can be a meta-annotation, whose attributes are overridden with {@link AliasFor}.
 * <p>
 * This is a lock in {@link org.lockspring.LockMode#EFFICIENCY}, so a store that loses its
 * data lets a duplicate through. While the store is unavailable, requests fail with a
 * {@link org.lockspring.LockUnavailableException}, unless
 * {@code lock.efficiency.on-unavailable=run} lets them run unchecked. Work that must
 * never be committed twice needs {@link DistributedLock#once()}. Other locks of the
 * method or its class still apply.
 *
 * @since 0.1.0
 */
@DistributedLock(waitTime = "0s")
@Documented
@Reflective(LockedMethodHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target({ ElementType.METHOD, ElementType.ANNOTATION_TYPE })
public @interface RejectDuplicates {

	/**
	 * The time for which duplicates are rejected, from the start of the first request.
	 * @return a duration in the format of {@link DistributedLock#ttl()}
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "minHold")
	String within() default "5s";

	/**
	 * The value that is compared in place of the content, for example
	 * {@code #order.cartId}. The user, the HTTP method and the path still count. A list
	 * keeps its order, repetitions and nulls. If the whole value is null or empty, the
	 * content is compared.
	 * @return an expression in the format of {@link DistributedLock#key()}
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "key")
	String key() default "";

	/**
	 * The user, for example {@code @users.currentId()}. By default, and if a part of the
	 * value is null or empty, the principal, the address, the headers and the cookies of
	 * the request count.
	 * @return an expression in the format of {@link DistributedLock#key()}
	 */
	String user() default "";

	/**
	 * The detail of the response, as {@link DistributedLock#busyMessage()}. The property
	 * {@code lock.duplicates.busy-message} replaces the default.
	 * @return a message code or a text
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "busyMessage")
	String busyMessage() default "This request has already been submitted.";

}
