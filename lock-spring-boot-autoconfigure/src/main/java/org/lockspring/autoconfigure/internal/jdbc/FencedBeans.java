package org.lockspring.autoconfigure.internal.jdbc;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Arrays;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.FencedBean;
import org.lockspring.jdbc.internal.FencedConnection;
import org.lockspring.jdbc.internal.FencedDataSource;

import org.springframework.aop.Pointcut;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.core.InfrastructureProxy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Creates the {@link FencedBean} proxies, which keep the class of their target. */
final class FencedBeans {

	/** One object, so that all proxies of a class share their generated class. */
	private static final Pointcut GET_CONNECTION = new GetConnection();

	private FencedBeans() {
	}

	/** A final method would run on the proxy, and not on its target. */
	static boolean canProxy(Class<?> type) {
		Class<?> user = ClassUtils.getUserClass(type);
		return Proxy.isProxyClass(user)
				|| (!Modifier.isFinal(user.getModifiers()) && Stream.of(user.getMethods())
					.noneMatch((method) -> Modifier.isFinal(method.getModifiers())
							&& !Modifier.isStatic(method.getModifiers())
							&& method.getDeclaringClass() != Object.class));
	}

	/** Return the class of a proxy, which a native image needs at build time. */
	static Class<?> type(Class<?> type, @Nullable ClassLoader loader) {
		ProxyFactory factory = factory(MethodInvocation::proceed, MethodInvocation::proceed);
		factory.setTargetClass(type);
		return factory.getProxyClass(loader);
	}

	static Object create(FencedDataSource fenced, @Nullable ClassLoader loader) {
		DataSource target = fenced.getWrappedObject();
		ProxyFactory factory = factory(new Connecting(fenced), (call) -> {
			if (call.getMethod().getDeclaringClass() == FencedBean.class) {
				return call.getMethod().getName().equals("fencedDataSource") ? fenced
						: (target instanceof InfrastructureProxy inner) ? inner.getWrappedObject() : target;
			}
			// A pool evicts only a connection of its own
			Object[] arguments = call.getArguments();
			Arrays.setAll(arguments, (i) -> FencedConnection.targetOf(arguments[i]));
			return call.proceed();
		});
		factory.setTarget(target);
		if (Proxy.isProxyClass(target.getClass())) {
			Stream.of(target.getClass().getInterfaces()).forEach(factory::addInterface);
		}
		return factory.getProxy(loader);
	}

	private static ProxyFactory factory(MethodInterceptor connecting, MethodInterceptor others) {
		ProxyFactory factory = new ProxyFactory();
		factory.addInterface(FencedBean.class);
		factory.setProxyTargetClass(true);
		factory.addAdvisor(new DefaultPointcutAdvisor(GET_CONNECTION, connecting));
		factory.addAdvice(others);
		return factory;
	}

	/** Druid also has such a method with a class of its own, which no wrapper can be. */
	private static final class GetConnection extends StaticMethodMatcherPointcut {

		@Override
		public boolean matches(Method method, Class<?> targetClass) {
			return method.getName().equals("getConnection") && method.getReturnType() == Connection.class;
		}

	}

	private static final class Connecting implements MethodInterceptor {

		private final FencedDataSource fenced;

		private volatile boolean started;

		Connecting(FencedDataSource fenced) {
			this.fenced = fenced;
		}

		@Override
		public @Nullable Object invoke(MethodInvocation call) throws Throwable {
			Object connection = call.proceed();
			if (!this.started) {
				// Spring Boot's metrics read the field in which HikariCP keeps its pool
				Object proxy = ((ProxyMethodInvocation) call).getProxy();
				DataSource target = this.fenced.getWrappedObject();
				if (proxy.getClass().getSuperclass() == target.getClass()) {
					ReflectionUtils.shallowCopyFieldState(target, proxy);
				}
				this.started = true;
			}
			return (connection instanceof Connection opened) ? this.fenced.wrap(opened) : connection;
		}

	}

}
