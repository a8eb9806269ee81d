package org.lockspring.transaction.internal;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Keeps the locks of a method out of its caller's transaction. The bean exists only if
 * Spring's transactions are on the class path.
 */
public interface CallerTransactions {

	/** Return whether a method declares {@code REQUIRES_NEW}. */
	boolean isNew(Method method, Class<?> type);

	/**
	 * Run a call while the transaction of its caller is suspended.
	 * @param method a method for which {@link #isNew} holds
	 * @param keys the keys that the call will lock
	 */
	@Nullable Object suspend(Method method, Class<?> type, Collection<String> keys, Call call) throws Throwable;

	/**
	 * Return whether {@code joinTransaction = false} is possible on a method, so that a
	 * message can advise it.
	 * @param method the caller in a lock request
	 */
	boolean canSuspendFor(String method);

	/** Set the answer of {@link #canSuspendFor}, once the methods are known. */
	void setCandidates(Predicate<String> methods);

	/** The locks of a method, and everything under them. */
	@FunctionalInterface
	interface Call {

		@Nullable Object run() throws Throwable;

	}

}
