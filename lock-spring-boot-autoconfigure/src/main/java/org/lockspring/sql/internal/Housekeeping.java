package org.lockspring.sql.internal;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.internal.LibraryThreads;

/**
 * Runs a cleanup about once an hour.
 *
 * @since 0.1.0
 */
public final class Housekeeping implements AutoCloseable {

	private static final Log logger = LogFactory.getLog(Housekeeping.class);

	private static final long INTERVAL = Duration.ofHours(1).toMillis();

	private final Runnable cleaning;

	private final LibraryThreads scheduler = LibraryThreads.atMost(1, "lock-jdbc-cleanup");

	/** A cleanup can take minutes, for which other tasks must not wait. */
	private final LibraryThreads others = LibraryThreads.atMost(1, "lock-jdbc-cleanup");

	private final AtomicBoolean begun = new AtomicBoolean();

	/**
	 * Create an instance. It does nothing before {@link #begin()}.
	 * @param cleaning the cleanup. If it fails, the rows remain until the next time
	 */
	public Housekeeping(Runnable cleaning) {
		this.cleaning = cleaning;
	}

	/**
	 * Start the schedule, unless it has started. The first time is random, so that the
	 * instances of an application do not delete at once.
	 */
	public void begin() {
		if (!this.begun.get() && this.begun.compareAndSet(false, true)) {
			cleanIn(ThreadLocalRandom.current().nextLong(INTERVAL));
		}
	}

	private void cleanIn(long millis) {
		this.scheduler.schedule(Duration.ofMillis(millis), () -> {
			clean();
			cleanIn(INTERVAL);
		});
	}

	/** Run the cleanup on the calling thread, if the schedule has started. */
	public void clean() {
		try {
			if (this.begun.get()) {
				this.cleaning.run();
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Old rows of the lock tables cannot be deleted yet", ex);
		}
	}

	/**
	 * Run something else in the background, one task at a time, unless this object is
	 * closed.
	 * @param task the task
	 */
	public void execute(Runnable task) {
		this.others.execute(task);
	}

	/** Stop the schedule. Waits up to 1 s for a cleanup that is running. */
	@Override
	public void close() {
		this.scheduler.abort();
		this.others.abort();
	}

}
