package org.lockspring.annotation.internal.method;

import org.jspecify.annotations.Nullable;

/** The rest of a call: the advice that follows, and the method. */
@FunctionalInterface
public interface RemainingInvocation {

	@Nullable Object proceed() throws Throwable;

}
