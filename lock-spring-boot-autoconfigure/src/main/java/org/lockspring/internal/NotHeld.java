package org.lockspring.internal;

import java.util.Arrays;

/**
 * As a suppressed exception, marks the refusal to extend a lock that has ended. It has
 * the class of a busy lock's exception, but no waiting brings the lock back.
 */
public final class NotHeld extends RuntimeException {

	public NotHeld() {
		super("Waiting does not help: the lock must be acquired again", null, false, false);
	}

	/** Return whether a failure has this mark. */
	public static boolean marks(Throwable failure) {
		return Arrays.stream(failure.getSuppressed()).anyMatch(NotHeld.class::isInstance);
	}

}
