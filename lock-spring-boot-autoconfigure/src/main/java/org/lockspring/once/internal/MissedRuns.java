package org.lockspring.once.internal;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockUnavailableException;
import org.lockspring.internal.LibraryThreads;

/**
 * Looks for missed periods in the background, whenever a period ends.
 */
final class MissedRuns implements AutoCloseable {

	private static final Log logger = LogFactory.getLog(MissedRuns.class);

	/** The database's clock may be set, or run at another speed. */
	private static final Duration MAX_PAUSE = Duration.ofMinutes(10);

	private static final Duration RETRY = Duration.ofMinutes(1);

	private final LibraryThreads executor = LibraryThreads.atMost(1, "lock-missed-runs");

	/**
	 * Run a check now, and again whenever it asks for it.
	 * @param check returns the time until it is needed again; zero for never
	 */
	void watch(String description, Supplier<Duration> check) {
		this.executor.schedule(Duration.ZERO, () -> run(description, check));
	}

	/** Run a task until the database has answered it. */
	void retry(String description, Runnable task) {
		watch(description, () -> {
			task.run();
			return Duration.ZERO;
		});
	}

	private void run(String description, Supplier<Duration> check) {
		Duration pause = RETRY;
		try {
			pause = Collections.min(List.of(check.get(), MAX_PAUSE));
		}
		catch (LockUnavailableException ex) {
			logger.debug("Missed runs of lock " + description + " cannot be found", ex);
		}
		if (!pause.isZero()) {
			this.executor.schedule(pause.plusMillis(1), () -> run(description, check));
		}
	}

	@Override
	public void close() {
		this.executor.abort();
	}

}
