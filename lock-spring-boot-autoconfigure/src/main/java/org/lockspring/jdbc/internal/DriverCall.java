package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;

/** The application's call of a connection or a statement, not yet passed on. */
@FunctionalInterface
public interface DriverCall {

	@Nullable Object run() throws Throwable;

	/** Pass a call on. Spring's helpers would check the method again for each call. */
	static @Nullable Object send(Object target, Method method, Object @Nullable [] args) throws Throwable {
		try {
			return method.invoke(target, args);
		}
		catch (InvocationTargetException ex) {
			throw ex.getTargetException();
		}
	}

}
