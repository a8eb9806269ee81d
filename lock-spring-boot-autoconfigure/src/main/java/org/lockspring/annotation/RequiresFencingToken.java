package org.lockspring.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.lockspring.LockMode;
import org.lockspring.internal.aop.key.LockedMethodHints;
import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.core.annotation.AliasFor;

/**
 * Runs a handler method of Spring MVC or WebFlux only for a client that holds a lock. The
 * request must carry the fencing token of that lock in the header
 * {@link org.lockspring.FencingTokenHeader Fencing-Token}.
 * <p>
 * The token is claimed before the method runs, and in each transaction that begins in it.
 * The database therefore refuses a client that has lost its lock, also if the client or
 * this application stalls in the middle of the request. The client receives status 428 if
 * the token is missing, 400 if the header is malformed, and 409 if a later holder of the
 * lock has claimed the resource.
 * <p>
 * In Spring MVC, the method must do its work before it returns. In WebFlux, it returns a
 * {@code Mono}, which does the work before it completes. A definition that cannot work
 * stops the application at startup. If the method also has {@link DistributedLock}, the
 * token is claimed first.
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
