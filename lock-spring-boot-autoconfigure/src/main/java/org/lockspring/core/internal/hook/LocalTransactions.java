package org.lockspring.core.internal.hook;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;

/**
 * A lease participant that stands in for the 'transaction' backend while locks are
 * disabled. The locks are in memory then, but their code still needs its transaction.
 */
public interface LocalTransactions extends LeaseHooks {

	/**
	 * Run a critical section in the transaction that would hold its locks.
	 * @param method the method that declares the transaction; {@code null} for none
	 * @param type the class that the method is called on
	 */
	<T extends @Nullable Object> T run(@Nullable Method method, @Nullable Class<?> type, Section<T> section)
			throws Throwable;

	/** A critical section. */
	@FunctionalInterface
	interface Section<T extends @Nullable Object> {

		T run() throws Throwable;

	}

}
