package org.lockspring.annotation.internal.call;

import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.internal.method.LockedMethod;

/**
 * Why a call has not run its method. Inside the library, it is returned in place of the
 * result. Advice and callers get the skipped result or the reason instead.
 *
 * @param skips whether the caller gets no exception
 */
record Refusal(RuntimeException reason, boolean skips) {

	/** End the call for its caller. */
	@Nullable Object tellCaller(LockedMethod method) {
		if (!this.skips) {
			throw this.reason;
		}
		return method.skipped();
	}

	boolean isDuplicate() {
		return this.reason instanceof WorkAlreadyDoneException;
	}

	/** Return whether an exception is the reason, or wraps it. */
	boolean caused(Throwable failure) {
		// Causes may form a cycle
		return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(100).anyMatch(this.reason::equals);
	}

}
