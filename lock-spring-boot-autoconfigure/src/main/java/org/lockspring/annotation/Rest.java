package org.lockspring.annotation;

import org.jspecify.annotations.Nullable;

/** The rest of a call: the advice that follows, and the method. */
@FunctionalInterface
interface Rest {

	@Nullable Object proceed() throws Throwable;

}
