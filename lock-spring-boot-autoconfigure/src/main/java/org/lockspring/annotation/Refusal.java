package org.lockspring.annotation;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockNotAcquiredException;

/**
 * Why a method has not run: its lock was busy, or its work was done. If that turns out
 * behind some advice, this unwinds the advice. It is no exception, because advice would
 * handle that as a failure of the method.
 */
final class Refusal extends Error {

	private final @Nullable RuntimeException failure;

	private final boolean duplicate;

	/**
	 * Create a refusal.
	 * @param failure what the caller receives; {@code null} if the call is skipped
	 */
	Refusal(LockedMethod method, boolean duplicate, @Nullable RuntimeException failure) {
		super("%s has not run, because %s. This only ends its advice, and does not reach the caller".formatted(method,
				duplicate ? "its work is done" : "its lock is busy"), null, false, false);
		this.failure = failure;
		this.duplicate = duplicate;
	}

	/** End the call for a piece of advice, so that it does not take it for a run. */
	@Nullable Object tell(AdviceRole advice, LockedMethod method) {
		if (this.failure instanceof LockNotAcquiredException busy) {
			throw busy; // another attempt may succeed
		}
		// These do nothing for a result, or acknowledge the duplicate
		if (advice == AdviceRole.AFTER_FAILURE || advice == AdviceRole.RETRY
				|| (advice == AdviceRole.DELIVERY && this.duplicate && this.failure == null)) {
			return method.skipped();
		}
		throw this;
	}

	/** End the call for its caller. */
	@Nullable Object tellCaller(LockedMethod method) {
		if (this.failure != null) {
			throw this.failure;
		}
		return method.skipped();
	}

	boolean isDuplicate() {
		return this.duplicate;
	}

}
