package org.lockspring.annotation.internal.call;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Supplier;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.LockedMethods;
import org.lockspring.core.internal.section.MethodCallback;
import org.lockspring.core.internal.section.RetriedCall;

import org.springframework.aop.framework.AopProxyUtils;

/**
 * Marks where a call with {@code @Retryable} begins and ends, so that its attempts share
 * their leases. It acquires nothing: each attempt does, so a busy lock or an unavailable
 * store is retried like any other failure.
 */
public final class RetryInterceptor implements MethodInterceptor {

	/** Not an attribute of the invocation, which a woven method does not receive. */
	private static final ThreadLocal<@Nullable Running> current = new ThreadLocal<>();

	private final Supplier<LockedMethods> methods;

	public RetryInterceptor(Supplier<LockedMethods> methods) {
		this.methods = methods;
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		Object target = invocation.getThis();
		LockedMethod method = this.methods.get()
			.get(invocation.getMethod(), (target != null) ? AopProxyUtils.ultimateTargetClass(target)
					: invocation.getMethod().getDeclaringClass());
		if (!method.hasMinHold() || method.completion() == LockedMethod.Completion.COROUTINE) {
			return invocation.proceed(); // Spring does not retry a coroutine
		}
		if (method.isReactive()) {
			return ReactiveLocking.retried(method, invocation.proceed());
		}
		Running outer = current.get();
		RetriedCall call = new RetriedCall();
		current.set(new Running(method.method(), call));
		try {
			return invocation.proceed();
		}
		finally {
			if (outer != null) {
				current.set(outer);
			}
			else {
				current.remove();
			}
			call.end();
		}
	}

	/** Return the callback of an attempt, or the same one if the call is not retried. */
	static <T extends @Nullable Object> MethodCallback<T, Throwable> attempt(LockedMethod method,
			List<LockRequest> requests, MethodCallback<T, Throwable> callback) {
		Running running = method.hasMinHold() ? current.get() : null;
		return (running != null && running.method().equals(method.method()))
				? running.call().attempt(requests, callback) : callback;
	}

	private record Running(Method method, RetriedCall call) {

	}

}
