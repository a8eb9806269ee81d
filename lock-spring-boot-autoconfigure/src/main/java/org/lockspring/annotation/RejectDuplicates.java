package org.lockspring.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.core.annotation.AliasFor;

/**
 * Rejects a double submission to a handler method of Spring MVC or WebFlux. If a user
 * sends the same request again while the first one runs, or {@linkplain #within soon
 * after} it, the method does not run: the call fails with a
 * {@link org.lockspring.LockNotAcquiredException}, which is answered with status 409.
 * After a failure, the user can send the request again at once. A failure is an
 * exception, a response with an error status, or a binding error.
 * <p>
 * Two requests are equal if their user, HTTP method, path and arguments are. The store
 * and the log only see a SHA-256 digest of them. An argument that cannot be compared
 * causes a {@link org.lockspring.LockKeyException}, or stops the application at startup.
 * <p>
 * This is a lock in {@link org.lockspring.LockMode#EFFICIENCY}, so a store that loses its
 * data lets a duplicate through. Work that must never be committed twice needs
 * {@link DistributedLock#once()}. Other locks of the method or its class still apply.
 *
 * @since 0.1.0
 */
@DistributedLock(waitTime = "0s")
@Documented
@Reflective(LockedMethodHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface RejectDuplicates {

	/**
	 * The time for which duplicates are rejected, from the start of the first request.
	 * @return a duration in the format of {@link DistributedLock#ttl()}
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "minHold")
	String within() default "5s";

	/**
	 * The value that is compared in place of the arguments, for example
	 * {@code #order.cartId}. The user, the HTTP method and the path still count.
	 * @return an expression in the format of {@link DistributedLock#key()}
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "key")
	String key() default "";

	/**
	 * The user, for example {@code @users.currentId()}. By default, it is the request's
	 * principal. Callers without one are told apart by their session and credential
	 * headers, or else by their address and their other headers and cookies.
	 * @return an expression in the format of {@link DistributedLock#key()}
	 */
	String user() default "";

	/**
	 * The detail of the response, as {@link DistributedLock#busyMessage()}.
	 * @return a message code or a text
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "busyMessage")
	String busyMessage() default "This request has already been submitted.";

}
