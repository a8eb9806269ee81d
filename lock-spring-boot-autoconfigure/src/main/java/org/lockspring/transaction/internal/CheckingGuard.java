package org.lockspring.transaction.internal;

import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;

/** A fencing guard that offers the transaction fence more than the public interface. */
public interface CheckingGuard {

	/**
	 * As {@link FencingGuard#claim}, and again after advice that may choose another
	 * database.
	 */
	void claim(String resource, FencingToken token, Admission admission);

	/**
	 * Claim in the first statement of a transaction, and in the same request do what
	 * {@link FencingGuard#checkCommits} does. The claim keeps other holders from
	 * committing until the transaction ends.
	 * @return {@code null} if the caller must claim and check in the ordinary way, which
	 * also explains a refusal
	 */
	@Nullable OpenClaim claimAndCheckCommits(String resource, FencingToken token);

	/** Return the wait for later transactions with the timeout of the current one. */
	ClaimWait waitBeforeBegin();

	/**
	 * Return this guard for the claims of one lease, which end the transactions of older
	 * holders, and are {@linkplain TerminableClaim terminable} themselves.
	 * @return empty if this guard ends no transactions
	 */
	Optional<FencingGuard> terminatingFor(Claimant claimant);

}
