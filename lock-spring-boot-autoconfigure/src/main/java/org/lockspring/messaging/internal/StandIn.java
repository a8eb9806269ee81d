package org.lockspring.messaging.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Stands in for an object that a listener receives. It equals every other stand-in for
 * that object, because a listener may group its messages by their session.
 */
public final class StandIn implements InvocationHandler {

	private final Object target;

	private final Observer observer;

	private StandIn(Object target, Observer observer) {
		this.target = target;
		this.observer = observer;
	}

	public static Object of(Object target, Class<?> type, Observer observer) {
		return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, new StandIn(target, observer));
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
			throws Throwable {
		@Nullable Object[] values = (arguments != null) ? arguments : new Object[0];
		if (ReflectionUtils.isEqualsMethod(method)) {
			return Objects.equals(original(proxy), original(values[0]));
		}
		return this.observer.call(method.getName(), values,
				() -> AopUtils.invokeJoinpointUsingReflection(this.target, method, values));
	}

	private static @Nullable Object original(@Nullable Object object) {
		return (object != null && Proxy.isProxyClass(object.getClass())
				&& Proxy.getInvocationHandler(object) instanceof StandIn standIn) ? original(standIn.target) : object;
	}

	/** Receives each call, and decides when the object gets it. */
	@FunctionalInterface
	public interface Observer {

		@Nullable Object call(String method, @Nullable Object[] arguments, Call call) throws Throwable;

	}

	/** A call of the object itself. */
	@FunctionalInterface
	public interface Call {

		@Nullable Object proceed() throws Throwable;

	}

}
