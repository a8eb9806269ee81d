package org.lockspring.once;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.core.internal.section.MethodCallback;

/**
 * Tells a method with {@code @DistributedLock(once = ...)} which period it serves. The
 * clock of the instance cannot: it may differ from the database's, and a run may be
 * repeated days after its tick.
 *
 * @since 0.1.0
 */
public final class CurrentRun {

	private static final ThreadLocal<@Nullable RunPeriod> current = new ThreadLocal<>();

	private CurrentRun() {
	}

	/**
	 * Return the period of the innermost method on this thread that is done once in each
	 * period. Other threads do not inherit it.
	 * @return the period
	 * @throws IllegalStateException if no such method runs; {@code forever} has no period
	 */
	public static RunPeriod period() {
		RunPeriod period = current.get();
		if (period == null) {
			throw new IllegalStateException("No method whose 'once' is a cron expression or a duration runs on this "
					+ "thread. Was the @DistributedLock method called through its Spring bean, and not on 'this'?");
		}
		return period;
	}

	/** Call a method that serves a period, or that is done forever. */
	static <T extends @Nullable Object> T serve(@Nullable RunPeriod period, MethodCallback<T, Throwable> callback,
			LockLease lease) throws Throwable {
		RunPeriod outer = current.get();
		current.set((period != null) ? period : outer);
		try {
			return callback.doWithLock(lease);
		}
		finally {
			if (outer != null) {
				current.set(outer);
			}
			else {
				current.remove();
			}
		}
	}

}
