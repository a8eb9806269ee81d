package org.lockspring.core.internal.section;

import org.lockspring.LockNotAcquiredException;

/**
 * A callback whose caller would only discard the {@link LockNotAcquiredException} of a
 * busy lock. Building one costs about as much as the request.
 */
public interface Skippable {

	/**
	 * Learn that the only lock of a blocking call is busy, on its thread.
	 * @return whether the template returns {@code null} in place of the exception
	 */
	boolean skip();

}
