package org.lockspring.fencing.internal;

import org.lockspring.fencing.FencingToken;

/**
 * Recognizes tokens that are too large for the counter of a lock store. A sender can
 * claim a resource with any number, and the resource then refuses every smaller one.
 *
 * @since 0.1.0
 */
public final class TokenLimit {

	/** Leaves a counter more tokens than it can ever issue. */
	private static final long MAX_RAISED = 1L << 62;

	/** The clock in microseconds in the year 2112. Redis raises no counter this far. */
	private static final long BEYOND_CLOCK = 1L << 52;

	private TokenLimit() {
	}

	/**
	 * Check that a counter of 64 bits cannot overflow after it was raised to a token.
	 * @param token the token
	 * @throws IllegalArgumentException if the token is 2^62 or larger
	 */
	public static void requireRoomAbove(long token) {
		if (token >= MAX_RAISED) {
			throw new IllegalArgumentException("A fencing counter cannot be raised to %d, because it could overflow. %s"
				.formatted(token, recovery(token)));
		}
	}

	/**
	 * Return the sentences that follow the reason of a refusal; empty if later tokens can
	 * overtake the newest one.
	 */
	public static String explain(FencingToken presented, FencingToken newest) {
		// Two large tokens that are close together come from the same counter
		boolean outOfReach = newest.value() >= BEYOND_CLOCK
				&& (presented.value() < BEYOND_CLOCK || newest.value() - presented.value() >= BEYOND_CLOCK);
		return outOfReach ? ". However, the newest token is too large to come from a lock store, and "
				+ "lock.fencing.heal may be unable to overtake it. " + recovery(newest.value()) : "";
	}

	private static String recovery(long token) {
		return "Stop the sender of that token, and remove it from the guarded resource. In Redis, delete the "
				+ "resource's key that ends with ':claim'. In MongoDB, remove the document's field 'fence', "
				+ "or the token's document in the collection lock_fence. "
				+ "In a database, run: DELETE FROM lock_fence WHERE token = " + token;
	}

}
