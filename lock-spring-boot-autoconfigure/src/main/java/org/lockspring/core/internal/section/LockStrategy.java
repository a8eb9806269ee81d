package org.lockspring.core.internal.section;

import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockCallback;

/** How a template runs a blocking call. That depends on its backend for CORRECTNESS. */
public interface LockStrategy {

	/** Acquire the locks, run the callback, and release them. */
	<T extends @Nullable Object, E extends Throwable> T execute(List<LockRequest> requests, LockCallback<T, E> callback)
			throws E;

	/** Return the waiting callers that no queue of the engine has. */
	default Stream<LocalLock> waiters() {
		return Stream.empty();
	}

	/** Refuse to tell whether a key is locked, if the stores do not show every holder. */
	default void requireVisibleHolders(String key) {
	}

}
