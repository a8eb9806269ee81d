package org.lockspring.backend.internal;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * Guesses the state of a lock in its store, so that the cheapest request can be tried
 * first. It remembers a fixed number of names, each for a minute.
 */
public final class RecentNames {

	private static final int SIZE = 4096;

	private static final long LIFETIME = Duration.ofMinutes(1).toNanos();

	private final AtomicReferenceArray<@Nullable Seen> rows = new AtomicReferenceArray<>(SIZE);

	public boolean contains(String name) {
		Seen seen = this.rows.get(slot(name));
		return seen != null && seen.name().equals(name) && System.nanoTime() - seen.time() < LIFETIME;
	}

	public void add(String name) {
		this.rows.set(slot(name), new Seen(name, System.nanoTime()));
	}

	/** Forget a name, and return whether it was known. */
	public boolean remove(String name) {
		return contains(name) && this.rows.getAndSet(slot(name), null) != null;
	}

	private static int slot(String name) {
		return Math.floorMod(name.hashCode(), SIZE);
	}

	private record Seen(String name, long time) {
	}

}
