package org.lockspring.sql;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * Runs a cleanup about once an hour. Public for the packages {@code jdbc} and
 * {@code r2dbc}; applications do not need it.
 *
 * @since 0.1.0
 */
public final class Housekeeping implements AutoCloseable {

	private static final Log logger = LogFactory.getLog(Housekeeping.class);

	private static final long INTERVAL = Duration.ofHours(1).toMillis();

	private final Runnable cleaning;

	private final ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();

	private final AtomicBoolean begun = new AtomicBoolean();

	/**
	 * Create an instance. It does nothing before {@link #begin()}.
	 * @param cleaning the cleanup. If it fails, the rows remain until the next time
	 */
	public Housekeeping(Runnable cleaning) {
		this.cleaning = cleaning;
		this.scheduler.setThreadNamePrefix("lock-jdbc-");
		this.scheduler.setDaemon(true);
		this.scheduler.setAwaitTerminationSeconds(1);
		this.scheduler.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
		this.scheduler.initialize();
	}

	/**
	 * Start the schedule, unless it has started. The first time is random, so that the
	 * instances of an application do not delete at once.
	 */
	public void begin() {
		if (!this.begun.get() && this.begun.compareAndSet(false, true)) {
			long first = ThreadLocalRandom.current().nextLong(INTERVAL);
			Future<?> unused = this.scheduler.getScheduledThreadPoolExecutor()
				.scheduleWithFixedDelay(this::clean, first, INTERVAL, TimeUnit.MILLISECONDS);
		}
	}

	/** Run the cleanup on the calling thread, if the schedule has started. */
	public void clean() {
		try {
			if (this.begun.get()) {
				this.cleaning.run();
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Old rows cannot be deleted yet", ex);
		}
	}

	/**
	 * Run something else on the thread of the cleanup, unless it has ended.
	 * @param task the task
	 */
	public void execute(Runnable task) {
		this.scheduler.execute(task);
	}

	/** Stop the schedule. Waits up to 1 s for a cleanup that is running. */
	@Override
	public void close() {
		this.scheduler.shutdown();
	}

}
