package org.lockspring.jdbc.internal;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;

import org.springframework.core.NativeDetector;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Creates proxies of connections and statements. Each has the public interfaces of its
 * target, so that a cast to one of a driver or a pool still works.
 */
final class DriverProxies {

	/** The most specific ones come first. */
	private static final List<Class<?>> STANDARD = List.of(ConnectionProxy.class, Connection.class,
			CallableStatement.class, PreparedStatement.class, Statement.class);

	/** {@link Proxy} would search for the class again for each statement. */
	private static final ClassValue<Constructor<?>> constructors = new ClassValue<>() {

		@Override
		protected Constructor<?> computeValue(Class<?> type) {
			Object sample = Proxy.newProxyInstance(type.getClassLoader(), interfacesOf(type), DriverCall::send);
			return ThrowingSupplier.of(() -> sample.getClass().getConstructor(InvocationHandler.class)).get();
		}

	};

	private DriverProxies() {
	}

	static Object create(Object target, InvocationHandler handler) {
		try {
			return constructors.get(target.getClass()).newInstance(handler);
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException("Cannot wrap a " + target.getClass().getName(), ex);
		}
	}

	private static Class<?>[] interfacesOf(Class<?> type) {
		// A method that is declared twice belongs to the first interface
		List<Class<?>> standard = STANDARD.stream().filter((each) -> each.isAssignableFrom(type)).limit(1).toList();
		Stream<Class<?>> others = Stream.of(ClassUtils.getAllInterfacesForClass(type, type.getClassLoader()))
			.filter((each) -> !each.isAssignableFrom(standard.get(0)) && canImplement(each));
		return Stream.concat(standard.stream(), others).toArray(Class<?>[]::new);
	}

	/** A native image has only the proxies that were known when it was built. */
	private static boolean canImplement(Class<?> type) {
		return !NativeDetector.inNativeImage() && Modifier.isPublic(type.getModifiers()) && !type.isSealed()
				&& type.getModule().isExported(type.getPackageName());
	}

	/** Return whether a method is neither JDBC's nor Spring's, so it may do anything. */
	static boolean isVendors(Method method) {
		Class<?> type = method.getDeclaringClass();
		return !type.isAssignableFrom(ConnectionProxy.class) && !type.isAssignableFrom(CallableStatement.class);
	}

}
