package org.lockspring.core.internal.section;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.LockCallback;
import org.lockspring.core.internal.hook.Admission;

/**
 * A callback that calls a method. The locks of
 * {@link org.lockspring.backend.TransactionLocks} belong to the transaction that this
 * method declares.
 *
 * @param <T> the type of the result
 * @param <E> the type of the exception
 * @since 0.1.0
 */
public interface MethodCallback<T extends @Nullable Object, E extends Throwable> extends LockCallback<T, E> {

	/**
	 * Return the called method.
	 * @return the method of the target class
	 */
	Method method();

	/**
	 * Return the class that the method is called on.
	 * @return the class, not that of a proxy
	 */
	Class<?> type();

	/**
	 * Return whether each of several locks is awaited for its own wait time, counted from
	 * the start of the call.
	 * @return {@code false} if the shortest wait time applies to all locks
	 */
	default boolean hasSeparateWaitTimes() {
		return false;
	}

	/** Return what the participants have to know of the call. */
	default Admission admission() {
		return Admission.PLAIN;
	}

}
