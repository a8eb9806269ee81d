package org.lockspring.internal.report;

import java.util.Arrays;

/**
 * As a suppressed exception, marks a failure whose cause is logged once for all callers.
 * Handlers and metrics therefore still see the failure's own class.
 */
public final class AlreadyLogged extends RuntimeException {

	public AlreadyLogged() {
		super("The lock library logs the cause of this failure once, and not for each call", null, false, false);
	}

	/** Return whether a failure has this mark. */
	public static boolean marks(Throwable failure) {
		return Arrays.stream(failure.getSuppressed()).anyMatch(AlreadyLogged.class::isInstance);
	}

}
