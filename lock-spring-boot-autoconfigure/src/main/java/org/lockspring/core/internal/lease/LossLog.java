package org.lockspring.core.internal.lease;

import java.time.Duration;
import java.util.function.LongSupplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Logs each lost lease, unless there are so many that they would flood the log. */
public final class LossLog {

	/** The manual names this category for lost locks. */
	private static final Log logger = LogFactory.getLog("org.lockspring.core.LockedSection");

	private static final int LIMIT = 10;

	private static final long INTERVAL = Duration.ofMinutes(1).toNanos();

	private final LongSupplier clock;

	private long since;

	private volatile long count;

	LossLog(LongSupplier clock) {
		this.clock = clock;
	}

	/** May block, as logging does. */
	void lost(String message) {
		long number = count();
		if (number < LIMIT) {
			logger.warn(message);
		}
		else if (Math.log10((double) number) % 1 == 0) {
			logger.warn(("%s. That makes %d lost locks within a minute. Until it ends, or there are ten times as many, "
					+ "the others are logged at DEBUG")
				.formatted(message, number));
		}
		else {
			logger.debug(message);
		}
	}

	/** Log what the release has revealed about a loss that has had its line. */
	void explained(String message) {
		if (this.count <= LIMIT) {
			logger.info(message);
		}
	}

	private synchronized long count() {
		long now = this.clock.getAsLong();
		if (this.count == 0 || now - this.since >= INTERVAL) {
			this.since = now;
			this.count = 0;
		}
		long next = this.count + 1;
		this.count = next;
		return next;
	}

}
