package org.lockspring.transaction.internal;

import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;

import org.springframework.core.InfrastructureProxy;

/** The claims of a {@link FencingGuard}, as the transaction fence makes them. */
public interface TransactionGuard {

	/**
	 * Return the view of any guard. A public guard of the library wraps its own, and so
	 * names no internal type.
	 */
	static TransactionGuard of(FencingGuard guard) {
		Object target = (guard instanceof InfrastructureProxy proxy) ? proxy.getWrappedObject() : guard;
		return (target instanceof TransactionGuard own) ? own : new GuardAdapter(guard);
	}

	/**
	 * Return this guard for the claims of one lease. They may end the transactions of
	 * older holders, and let successors end their own.
	 */
	TransactionGuard forLease(Claimant claimant);

	/**
	 * Return this guard for a transaction that is known to have the claim already. No
	 * older holder can have written {@linkplain Claimant#uncommittedSince since}.
	 */
	default TransactionGuard holding() {
		return this;
	}

	/**
	 * As {@link FencingGuard#claim}, and again after advice that may choose another
	 * database.
	 */
	void claim(String resource, FencingToken token, Admission admission);

	/** As {@link FencingGuard#claimInTransaction}. */
	OpenClaim openClaim(String resource, FencingToken token, boolean hasRead);

	/**
	 * Claim in the first statement of a transaction, and in the same request do what
	 * {@link FencingGuard#checkCommits} does. The claim keeps other holders from
	 * committing until the transaction ends.
	 * @return {@code null} if the caller must claim and check in the ordinary way, which
	 * also explains a refusal
	 */
	@Nullable OpenClaim claimAndCheckCommits(String resource, FencingToken token);

	/**
	 * Return this guard for several leases at once, in the thread's transaction.
	 * @return {@code null} if it takes only single claims there
	 */
	default @Nullable JointGuard jointly() {
		return null;
	}

	/** As {@link FencingGuard#claimAfterRollback}. */
	void claimAfterRollback(String resource, FencingToken token);

	/**
	 * As {@link FencingGuard#commitTrailingWrites}.
	 * @param since returns {@link Claimant#uncommittedSince} for a resource
	 */
	boolean commitTrailingWrites(SortedMap<String, FencingToken> tokens, Function<String, OptionalLong> since);

	/** Return the wait for later transactions with the timeout of the current one. */
	ClaimWait waitBeforeBegin();

}
