package org.lockspring.transaction.internal.fence;

import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;

/**
 * The token of a lease, the guard that checks it, and who claims it. Transactions with
 * equal keys share one claim.
 */
record ClaimKey(FencingGuard guard, String resource, FencingToken token, @Nullable Object claimant) {
}
