package org.lockspring.once;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Recognizes calls that are meant for the next tick. Clocks differ, so a scheduler may
 * call shortly before the database's clock reaches the tick, and not again in that
 * period. The margin is a minute, a quarter of the period, or a quarter of the time since
 * the previous call, whichever is least: a caller that polls will come again.
 */
final class EarlyCalls {

	private static final Duration MAX_EARLY = Duration.ofMinutes(1);

	/** A key that is forgotten gets the full margin. */
	private static final int MAX_KEYS = 1000;

	private final Map<String, Instant> previous = new LinkedHashMap<>();

	/** Note a call, and return how long it must wait for its tick; zero if it is due. */
	Duration waitTime(String name, RunPeriod period, Instant now) {
		Instant before = replace(name, now);
		Duration interval = (before != null) ? Duration.between(before, now).abs() : period.length();
		Duration margin = Collections.min(List.of(MAX_EARLY, period.length().dividedBy(4), interval.dividedBy(4)));
		Duration left = Duration.between(now, period.end().toInstant());
		return (left.compareTo(margin) <= 0) ? left : Duration.ZERO;
	}

	private synchronized @Nullable Instant replace(String name, Instant now) {
		Instant before = this.previous.remove(name);
		this.previous.put(name, now);
		if (this.previous.size() > MAX_KEYS) {
			this.previous.remove(this.previous.keySet().iterator().next());
		}
		return before;
	}

}
