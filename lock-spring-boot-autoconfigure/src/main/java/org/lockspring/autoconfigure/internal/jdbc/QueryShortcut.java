package org.lockspring.autoconfigure.internal.jdbc;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.FencedDataSource;

import org.springframework.aop.framework.AdvisedSupport;
import org.springframework.cglib.proxy.Factory;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.cglib.proxy.MethodProxy;
import org.springframework.core.InfrastructureProxy;

/**
 * Answers the calls that each query makes of a bean's proxy without Spring's chain of
 * advice, which would be a third of the wrapper's cost. Once somebody else has added
 * advice to the proxy, all calls take the chain.
 *
 * @param advisors the number of the library's advisors
 * @param started whether the advice has seen the first connection
 */
record QueryShortcut(MethodInterceptor chain, AdvisedSupport proxy, int advisors, FencedDataSource fenced,
		BooleanSupplier started) implements MethodInterceptor {

	static void install(Object proxy, AdvisedSupport config, FencedDataSource fenced, BooleanSupplier started) {
		// Spring sends all methods with advice to the first callback
		if (proxy instanceof Factory subclass && subclass.getCallback(0) instanceof MethodInterceptor chain) {
			subclass.setCallback(0, new QueryShortcut(chain, config, config.getAdvisorCount(), fenced, started));
		}
	}

	@Override
	public @Nullable Object intercept(Object bean, Method method, Object[] arguments, MethodProxy call)
			throws Throwable {
		if (arguments.length == 0 && this.proxy.getAdvisorCount() == this.advisors) {
			if (method.getName().equals("getWrappedObject")
					&& !(this.fenced.getWrappedObject() instanceof InfrastructureProxy)) {
				return this.fenced.getWrappedObject();
			}
			if (method.getName().equals("getConnection") && method.getReturnType() == Connection.class
					&& this.started.getAsBoolean()) {
				return this.fenced.getConnection();
			}
		}
		return this.chain.intercept(bean, method, arguments, call);
	}

}
