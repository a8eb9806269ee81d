package org.lockspring.annotation.internal.call;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.RemainingInvocation;

/**
 * A framework that calls locked methods, and repeats the calls that fail. It follows them
 * on their thread.
 */
public interface CallSource {

	/** Note that a call fails because a lock was busy. */
	void busy(LockedMethod method);

	/**
	 * Return how long a {@code once} method with {@code SKIP} waits for a running call,
	 * because its caller would take a skipped call for work that is done.
	 * @return {@code null} if the call may be skipped at once
	 */
	@Nullable Duration waitInsteadOfSkip(LockedMethod method);

	/** Return whether a duplicate must return normally, whatever its {@code onBusy}. */
	boolean expectsReturn(LockedMethod method);

	/**
	 * Begin to follow a call with {@code once}. It may replace arguments.
	 * @return {@code null} if the call comes from elsewhere
	 */
	@Nullable Once beginOnce(LockedMethod method, String key, @Nullable Object[] arguments);

	/** Follows one call with {@code once}. */
	interface Once {

		/** Run the method, in the transaction of its completion record. */
		@Nullable Object run(RemainingInvocation rest) throws Throwable;

		/** Return whether the run commits without a completion record. */
		boolean isForgotten();

		/** Note that the method has run, and that its own transaction has ended. */
		void returned(@Nullable Object result, List<Instant> starts);

		/** Note the completion record that keeps the method from running. */
		void found(LockRun run);

		/**
		 * End a call whose work was done before, and return what its caller gets.
		 * @param ordinary returns or throws the outcome of a duplicate
		 */
		@Nullable Object endAsDuplicate(Supplier<@Nullable Object> ordinary);

	}

}
