package org.lockspring;

import java.time.Duration;
import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * The instance that holds a lock, as its entry in the store names it. Code must not rely
 * on this information: the lock may have been released since, and the clocks of two
 * machines differ.
 *
 * @param instance the {@code lock.instance-name} of the holder, or {@link #UNKNOWN}
 * @param since when the instance acquired the lock, in whole seconds of its own clock;
 * {@code null} if the entry does not tell
 * @param remaining when the entry ends unless it is renewed; {@code null} if the store
 * does not tell
 * @param name the name that holds a named lock; {@code null} if a call holds the lock
 * @param until when a named lock ends unless it is extended, by the clock of this
 * process; {@code null} if a call holds the lock
 * @since 0.1.0
 */
public record LockHolder(String instance, @Nullable Instant since, @Nullable Duration remaining, @Nullable String name,
		@Nullable Instant until) {

	/**
	 * The instance of an entry that another program has written.
	 */
	public static final String UNKNOWN = "an unknown instance";

	/**
	 * Create the holder of a lock that belongs to a call.
	 * @param instance the name of the instance
	 * @param since when it acquired the lock
	 * @param remaining when the entry ends unless it is renewed
	 */
	public LockHolder(String instance, @Nullable Instant since, @Nullable Duration remaining) {
		this(instance, since, remaining, null, null);
	}

	/**
	 * Return a text that continues "held by".
	 */
	@Override
	public String toString() {
		if (this.name != null) {
			return "the name " + LockRequest.describe(this.name) + ((this.until != null) ? " until " + this.until : "");
		}
		return this.instance + ((this.since != null) ? " for " + text(Duration.between(this.since, Instant.now())) : "")
				+ ((this.remaining != null) ? ", ends in " + text(this.remaining) + " unless renewed" : "");
	}

	private static String text(Duration duration) {
		long seconds = Math.max(0, duration.toSeconds());
		return (seconds < 120) ? seconds + " s" : seconds / 60 + " min";
	}

}
