package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockHolder;

/** What all locks of a process have in common. */
public final class Rules {

	private final Limits limits;

	private final Supplier<String> identities;

	private final BiFunction<String, @Nullable Duration, LockHolder> holders;

	private final DoubleSupplier random;

	private final boolean batches;

	private final Streaks streaks = new Streaks();

	/**
	 * Create the rules of a process.
	 * @param limits how long the process may keep a lock among its own callers
	 * @param identities creates a unique owner for an entry, a reservation, or a token of
	 * a batch
	 * @param holders tells whom an owner names, given the time that its entry has left
	 * @param random returns numbers from 0 to 1
	 * @param batches whether the store issues several tokens with one request
	 */
	public Rules(Limits limits, Supplier<String> identities, BiFunction<String, @Nullable Duration, LockHolder> holders,
			DoubleSupplier random, boolean batches) {
		this.limits = limits;
		this.identities = identities;
		this.holders = holders;
		this.random = random;
		this.batches = batches;
	}

	Limits limits() {
		return this.limits;
	}

	String newIdentity() {
		return this.identities.get();
	}

	LockHolder holder(String owner, @Nullable Duration remaining) {
		return this.holders.apply(owner, remaining);
	}

	DoubleSupplier random() {
		return this.random;
	}

	boolean batches() {
		return this.batches;
	}

	/** Return how the process has recently used its locks. */
	Streaks streaks() {
		return this.streaks;
	}

}
