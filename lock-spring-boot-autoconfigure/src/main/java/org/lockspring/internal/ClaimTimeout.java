package org.lockspring.internal;

import java.util.concurrent.atomic.AtomicBoolean;

import org.lockspring.LockLease;

/**
 * As a suppressed exception, marks the failure of a claim that has timed out. The guard
 * knows the reason, but not the lease. The first code that sees both counts the failure.
 */
public final class ClaimTimeout extends RuntimeException {

	/** Causes may form a cycle. */
	private static final int MAX_CAUSES = 32;

	private final AtomicBoolean counted = new AtomicBoolean();

	private ClaimTimeout() {
		super("The metric lock.hold.blocked counts this failure", null, false, false);
	}

	/** Mark a failure, and return it. */
	public static <T extends Throwable> T mark(T failure) {
		failure.addSuppressed(new ClaimTimeout());
		return failure;
	}

	/** Tell the lease's observers of a failure that {@link #take} accepts. */
	public static void count(Throwable failure, LockLease lease) {
		if (take(failure)) {
			ManagedLease.of(lease).acquisition().blocked();
		}
	}

	/** Return whether a failure or one of its causes is marked, but only once. */
	public static boolean take(Throwable failure) {
		Throwable cause = failure;
		for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
			for (Throwable suppressed : cause.getSuppressed()) {
				if (suppressed instanceof ClaimTimeout mark) {
					return mark.counted.compareAndSet(false, true);
				}
			}
			cause = cause.getCause();
		}
		return false;
	}

}
