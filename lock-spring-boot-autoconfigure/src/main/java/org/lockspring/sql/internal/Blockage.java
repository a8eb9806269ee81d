package org.lockspring.sql.internal;

import java.time.Duration;
import java.time.Instant;

import org.apache.commons.logging.Log;

/** An open transaction keeps the claims of one resource waiting. */
public abstract class Blockage {

	/** For a blockage whose end neither a caller nor a check can observe. */
	private static final Duration MEMORY = Duration.ofHours(1);

	private final Log logger;

	private final String resource;

	private final Instant since = Instant.now();

	private volatile Instant lastSeen = this.since;

	private volatile long lastSeenNanos = System.nanoTime();

	/**
	 * Create a blockage that begins now.
	 * @param logger that of the guard's public class, by which applications select it
	 */
	protected Blockage(Log logger, String resource) {
		this.logger = logger;
		this.resource = resource;
	}

	/** Ask the database. May block, and runs on another thread than the claim has. */
	protected abstract State check();

	/** Note that the resource is still blocked. */
	public final void seen() {
		this.lastSeen = Instant.now();
		this.lastSeenNanos = System.nanoTime();
	}

	public final String resource() {
		return this.resource;
	}

	/** Return when the first claim of this instance gave up. */
	public final Instant since() {
		return this.since;
	}

	public final Instant lastSeen() {
		return this.lastSeen;
	}

	final boolean isForgotten() {
		return System.nanoTime() - this.lastSeenNanos > MEMORY.toNanos();
	}

	final Log logger() {
		return this.logger;
	}

	/** The result of a check. */
	public enum State {

		BLOCKED, FREE, UNKNOWN

	}

}
