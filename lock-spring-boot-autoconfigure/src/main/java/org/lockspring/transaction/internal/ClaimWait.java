package org.lockspring.transaction.internal;

import org.lockspring.fencing.FencingToken;

/** The wait for a blocked key, before a transaction takes its connection. */
@FunctionalInterface
public interface ClaimWait {

	/**
	 * If an earlier claim of the key has timed out, wait as the transaction's claim
	 * would.
	 * @return {@code false} if the time has elapsed, so that this claim will fail at once
	 */
	boolean await(String resource, FencingToken token, Claimant claimant);

}
