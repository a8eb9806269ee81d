package org.lockspring.fencing.internal;

import java.util.Optional;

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

	private static final String TOO_LARGE = "the newest token is too large to come from a lock store. Stop its sender, and ";

	private TokenLimit() {
	}

	/**
	 * Check that a counter of 64 bits cannot overflow after it was raised to a token.
	 * @param token the token
	 * @throws IllegalArgumentException if the token is 2^62 or larger
	 */
	public static void requireRoomAbove(long token) {
		if (token >= MAX_RAISED) {
			throw new IllegalArgumentException(
					"A fencing counter cannot be raised to %d, because it could overflow".formatted(token));
		}
	}

	/**
	 * Return the sentences that follow the reason of a refusal; empty if later tokens can
	 * overtake the newest one.
	 * @param deletion how to delete the newest token from this guard, as a command
	 */
	public static String recovery(FencingToken presented, FencingToken newest, String deletion) {
		// Two large tokens that are close together come from the same counter
		boolean outOfReach = newest.value() >= BEYOND_CLOCK
				&& (presented.value() < BEYOND_CLOCK || newest.value() - presented.value() >= BEYOND_CLOCK);
		return outOfReach ? ". However, " + TOO_LARGE + deletion : "";
	}

	/** Return the recovery that a guard has named in its refusal, as a clause. */
	public static Optional<String> recoveryIn(RuntimeException refusal) {
		String message = String.valueOf(refusal.getMessage());
		int start = message.lastIndexOf(TOO_LARGE);
		return (start < 0) ? Optional.empty() : Optional.of(message.substring(start));
	}

}
