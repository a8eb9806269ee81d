package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.UUID;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

import org.lockspring.LockHolder;
import org.lockspring.core.HandOverLimits;

/** What tests need to run a line without the engine, or to predict it. */
public final class Lines {

	static final Limits LIMITS = new Limits(HandOverLimits.DEFAULT.enabled(), HandOverLimits.DEFAULT.maxConsecutive(),
			HandOverLimits.DEFAULT.maxTime());

	private Lines() {
	}

	/** Return how long a lease with a ttl is valid, in nanoseconds. */
	public static long validity(Duration ttl) {
		return Validity.of(ttl);
	}

	static Rules rules(Limits limits) {
		return rules(limits, () -> UUID.randomUUID().toString(), () -> 0.5);
	}

	static Rules rules(Limits limits, Supplier<String> owners, DoubleSupplier random) {
		return new Rules(limits, owners, (owner, left) -> new LockHolder(owner, null, left), random, false);
	}

}
