package org.lockspring.jdbc.internal;

import org.jspecify.annotations.Nullable;

/** The application's call of a connection or a statement, not yet passed on. */
@FunctionalInterface
public interface DriverCall {

	@Nullable Object run() throws Throwable;

}
