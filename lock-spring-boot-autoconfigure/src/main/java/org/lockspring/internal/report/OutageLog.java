package org.lockspring.internal.report;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Logs the first failure of each kind, then one a minute with the counts, and the end of
 * the outage. Only a success after a minute without failures ends it: a store that fails
 * for some keys, or now and then, would otherwise begin an outage with each call.
 */
public final class OutageLog {

	private static final Log logger = LogFactory.getLog("org.lockspring.core.LockTemplate");

	private static final long INTERVAL = TimeUnit.MINUTES.toNanos(1);

	private final String subject;

	private final LongSupplier clock;

	private final Executor writer;

	private final Map<String, Long> counts = new LinkedHashMap<>();

	private volatile boolean ongoing;

	private long firstFailure;

	private long lastFailure;

	private long lastWarning;

	/**
	 * Create a log without an outage.
	 * @param subject what may fail, as it follows "The outage of"
	 * @param clock monotonic, in nanoseconds
	 * @param writer writes the lines, which may block
	 */
	public OutageLog(String subject, LongSupplier clock, Executor writer) {
		this.subject = subject;
		this.clock = clock;
		this.writer = writer;
	}

	/**
	 * Count a failure, and log it if a warning is due.
	 * @param kind the constant label of its count
	 */
	public void failed(Log category, String kind, String message) {
		String note = count(kind);
		if (!note.isEmpty()) {
			this.writer.execute(() -> category.warn(message + ". " + note));
		}
	}

	/** Return what a warning says about the outage; empty if none is due. */
	private synchronized String count(String kind) {
		long now = this.clock.getAsLong();
		if (!this.ongoing) {
			this.ongoing = true;
			this.firstFailure = now;
		}
		this.lastFailure = now;
		boolean first = this.counts.merge(kind, 1L, Long::sum) == 1;
		if (!first && now - this.lastWarning < INTERVAL) {
			return "";
		}
		this.lastWarning = now;
		return first ? "Further failures of %s are counted, and logged once a minute".formatted(this.subject)
				: summary("continues");
	}

	/** Note a success. Without an outage, that is one volatile read. */
	public void succeeded() {
		if (!this.ongoing) {
			return;
		}
		String end;
		synchronized (this) {
			if (!this.ongoing || this.clock.getAsLong() - this.lastFailure < INTERVAL) {
				return;
			}
			end = summary("has ended");
			this.counts.clear();
			this.ongoing = false;
		}
		this.writer.execute(() -> logger.info(end));
	}

	private String summary(String state) {
		return "The outage of %s %s after %d s (%s)".formatted(this.subject, state,
				TimeUnit.NANOSECONDS.toSeconds(this.lastFailure - this.firstFailure),
				this.counts.entrySet()
					.stream()
					.map((count) -> count.getKey() + ": " + count.getValue())
					.collect(Collectors.joining(", ")));
	}

}
