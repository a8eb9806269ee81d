package org.lockspring.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.lockspring.LockMode;
import org.lockspring.annotation.internal.method.LockedMethodHints;

import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.core.annotation.AliasFor;

/**
 * Runs a handler method of Spring MVC or WebFlux under a lock that the client has
 * acquired. The request must carry the fencing token of that lock in the header
 * {@link org.lockspring.FencingTokenHeader Fencing-Token}.
 * <p>
 * The token is claimed before the method runs, and in each read-write transaction that
 * begins in the method. The database therefore refuses the client once a later holder of
 * the lock has claimed the resource, even if the client or this application stalls in the
 * middle of the request. The store of the lock is not asked: until such a claim, the
 * token of an expired lock is still accepted.
 * <p>
 * The client receives status 428 if the token is missing, 400 if the header is malformed,
 * and 409 if a later holder of the lock has claimed the resource. If an earlier
 * transaction of the same call has already committed, the call fails with a
 * {@link org.lockspring.LockOutcomeUnknownException} instead of status 409.
 * <p>
 * In Spring MVC, the method must do its work before it returns. In WebFlux, the method is
 * a suspending function, or returns a {@code Mono} that does the work before it
 * completes. A definition that cannot work stops the application at startup. If the
 * method also has {@link DistributedLock}, the token is claimed first.
 *
 * @since 0.1.0
 */
@DistributedLock(mode = LockMode.CORRECTNESS)
@Documented
@Reflective(LockedMethodHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface RequiresFencingToken {

	/**
	 * The resource that the method changes, which is the key of the client's lock. The
	 * format is that of {@link DistributedLock#key()}, for example
	 * <code>order:#{#id}</code>. A collection requires one token for each element.
	 * @return the resource, required
	 */
	@AliasFor(annotation = DistributedLock.class, attribute = "key")
	String resource();

}
