package org.lockspring.jdbc;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * Guesses whether a row exists, so that the cheapest statement can be tried first. It
 * remembers a fixed number of names, each for a minute.
 */
final class RecentRows {

	private static final int SIZE = 4096;

	private static final long LIFETIME = Duration.ofMinutes(1).toNanos();

	private final AtomicReferenceArray<@Nullable Seen> rows = new AtomicReferenceArray<>(SIZE);

	boolean contains(String name) {
		Seen seen = this.rows.get(slot(name));
		return seen != null && seen.name().equals(name) && System.nanoTime() - seen.time() < LIFETIME;
	}

	void add(String name) {
		this.rows.set(slot(name), new Seen(name, System.nanoTime()));
	}

	private static int slot(String name) {
		return Math.floorMod(name.hashCode(), SIZE);
	}

	private record Seen(String name, long time) {
	}

}
