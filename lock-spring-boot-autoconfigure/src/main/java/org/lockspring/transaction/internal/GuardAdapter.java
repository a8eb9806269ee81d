package org.lockspring.transaction.internal;

import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;

/** Adapts a guard that has only the public interface. */
record GuardAdapter(FencingGuard guard) implements TransactionGuard {

	@Override
	public TransactionGuard forLease(Claimant claimant) {
		return this;
	}

	@Override
	public void claim(String resource, FencingToken token, Admission admission) {
		this.guard.claim(resource, token);
	}

	@Override
	public OpenClaim openClaim(String resource, FencingToken token, boolean hasRead) {
		Runnable repetition = this.guard.claimInTransaction(resource, token, hasRead);
		return (repetition instanceof ClaimRepetition delegated) ? delegated.claim() : () -> repetition.run();
	}

	@Override
	public @Nullable OpenClaim claimAndCheckCommits(String resource, FencingToken token) {
		return null;
	}

	@Override
	public void claimAfterRollback(String resource, FencingToken token) {
		this.guard.claimAfterRollback(resource, token);
	}

	@Override
	public boolean commitTrailingWrites(SortedMap<String, FencingToken> tokens, Function<String, OptionalLong> since) {
		return this.guard.commitTrailingWrites(tokens);
	}

	@Override
	public ClaimWait waitBeforeBegin() {
		return (resource, token, claimant) -> true;
	}

}
