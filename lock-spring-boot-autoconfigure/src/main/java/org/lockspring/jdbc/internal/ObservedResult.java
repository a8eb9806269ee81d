package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Blob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.Statement;

import org.jspecify.annotations.Nullable;

/**
 * A result set or the metadata of a wrapped connection. Both lead back to the driver's
 * connection, and a streamed result can report a deadlock with any row.
 */
final class ObservedResult implements InvocationHandler {

	private final Object target;

	/** The wrapper that has returned the target. */
	private final Object parent;

	private final ConnectionHistory history;

	private ObservedResult(Object target, Object parent, ConnectionHistory history) {
		this.target = target;
		this.parent = parent;
		this.history = history;
	}

	/** Return the result of a wrapper's method as the application gets it. */
	static @Nullable Object of(@Nullable Object result, Method method, Object parent, ConnectionHistory history) {
		Class<?> type = method.getReturnType();
		if (result == null || (type != ResultSet.class && type != DatabaseMetaData.class)) {
			return result;
		}
		// A proxy takes time and hides the driver's class, which only a mark repays
		if (!history.isMarked()) {
			history.bypass();
			return result;
		}
		return Proxy.newProxyInstance(ObservedResult.class.getClassLoader(), new Class<?>[] { type },
				new ObservedResult(result, parent, history));
	}

	@Override
	@SuppressWarnings("ReferenceEquality") // Hibernate finds it by identity
	public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
		Class<?> type = method.getReturnType();
		if (type == Statement.class || type == Connection.class) {
			if (type.isInstance(this.parent)) {
				return this.parent;
			}
			this.history.loseSight();
		}
		else if (type == Blob.class) {
			this.history.bypass(); // a locator sends statements of its own
		}
		else if (args != null && method.getName().equals("unwrap")) {
			this.history.loseSight();
		}
		else if (args != null && method.getName().equals("equals")) {
			return proxy == args[0];
		}
		try {
			return of(DriverCall.send(this.target, method, args), method, proxy, this.history);
		}
		catch (Throwable ex) {
			this.history.setback();
			throw ex;
		}
	}

}
