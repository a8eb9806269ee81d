package org.lockspring.once;

import org.lockspring.once.internal.RunScope;

/**
 * Tells a method with {@code @DistributedLock(once = ...)} which period it serves. The
 * clock of the instance cannot: it may differ from the database's, and a run may be
 * repeated days after its tick.
 *
 * @since 0.1.0
 */
public final class CurrentRun {

	private CurrentRun() {
	}

	/**
	 * Return the period of the innermost method on this thread that is done once in each
	 * period. Other threads do not inherit it.
	 * @return the period
	 * @throws IllegalStateException if no such method runs; {@code forever} has no period
	 */
	public static RunPeriod period() {
		RunPeriod period = RunScope.current().period();
		if (period == null) {
			throw new IllegalStateException("No method whose 'once' is a cron expression or a duration runs on this "
					+ "thread. Was the @DistributedLock method called through its Spring bean, and not on 'this'?");
		}
		return period;
	}

}
