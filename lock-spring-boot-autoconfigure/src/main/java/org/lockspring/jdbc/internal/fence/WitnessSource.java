package org.lockspring.jdbc.internal.fence;

import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.sql.internal.FenceClaim;

/** Gives the claims of one transaction their witnesses. It belongs to that thread. */
@FunctionalInterface
interface WitnessSource {

	WitnessSource NONE = (claim, lasting, send) -> send.test(ClaimAdditions.NONE) ? Witness.NONE : null;

	/**
	 * Send a claim, and take a witness with it.
	 * @param lasting whether no savepoint precedes the claim
	 * @param send sends the claim, and returns whether it has been made
	 * @return {@code null} if it has not
	 */
	@Nullable Witness take(FenceClaim claim, boolean lasting, Predicate<ClaimAdditions> send);

}
