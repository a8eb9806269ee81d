package org.lockspring.once.internal;

import java.time.Duration;
import java.util.function.Supplier;

import org.lockspring.LockRun.Outcome;

/** Counts the runs of this instance, and the missed periods that it has recorded. */
public interface RunListener {

	/** The listener of an application without metrics. */
	RunListener NONE = new RunListener() {
	};

	/**
	 * Note that the application has a job, before any of its runs.
	 * @param name the declared key, as in the other metrics of its lock
	 */
	default void declared(OnceJob job, String name) {
	}

	/**
	 * Offer the time for which the current run of a scheduled job has been due.
	 * @return whether anybody reads it, so that it is worth a query
	 */
	default boolean measures(OnceJob job, Supplier<Duration> overdue) {
		return false;
	}

	/**
	 * Note that runs have ended.
	 * @param runs their number; zero to announce that the job can have this outcome
	 */
	default void ended(OnceJob job, Outcome outcome, int runs) {
	}

}
