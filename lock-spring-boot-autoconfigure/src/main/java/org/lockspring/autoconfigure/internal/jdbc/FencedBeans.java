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
import org.lockspring.jdbc.internal.FencedDataSource;

import org.springframework.aop.Pointcut;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.core.InfrastructureProxy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Creates the {@link FencedBean} proxies: subclasses of their target, or replacements
 * that have only its interfaces.
 */
final class FencedBeans {

	/** One object, so that all proxies of a class share their generated class. */
	private static final Pointcut GET_CONNECTION = new GetConnection();

	/**
	 * {@code DataSourceBuilder.derivedFrom} instantiates the class that it finds. Older
	 * versions find it only with {@code unwrap}, which must then lead past the proxy.
	 */
	private static final boolean BUILDER_UNWRAPS_PROXIES = hasUnwrapRoot();

	private FencedBeans() {
	}

	/** A final method would run on the proxy, and not on its target. */
	static boolean canSubclass(Class<?> type) {
		Class<?> user = ClassUtils.getUserClass(type);
		return Proxy.isProxyClass(user)
				|| (!Modifier.isFinal(user.getModifiers()) && Stream.of(user.getMethods())
					.noneMatch((method) -> Modifier.isFinal(method.getModifiers())
							&& !Modifier.isStatic(method.getModifiers())
							&& method.getDeclaringClass() != Object.class));
	}

	/** Return the class of a proxy, which a native image needs at build time. */
	static Class<?> type(Class<?> type, boolean subclass, @Nullable ClassLoader loader) {
		ProxyFactory factory = factory(type, subclass, loader, MethodInvocation::proceed, MethodInvocation::proceed);
		factory.setTargetClass(type);
		return factory.getProxyClass(loader);
	}

	static DataSource create(FencedDataSource fenced, boolean subclass, @Nullable ClassLoader loader) {
		DataSource target = fenced.getWrappedObject();
		Connecting connecting = new Connecting(fenced);
		ProxyFactory factory = factory(target.getClass(), subclass, loader, connecting,
				(call) -> forward(call, fenced));
		factory.setTarget(target);
		Object proxy = factory.getProxy(loader);
		copyFields(target, proxy);
		QueryShortcut.install(proxy, factory, fenced, () -> connecting.started);
		return (DataSource) proxy;
	}

	private static ProxyFactory factory(Class<?> type, boolean subclass, @Nullable ClassLoader loader,
			MethodInterceptor connecting, MethodInterceptor others) {
		ProxyFactory factory = new ProxyFactory();
		factory.addInterface(FencedBean.class);
		if (!subclass || Proxy.isProxyClass(type)) {
			Stream.of(ClassUtils.getAllInterfacesForClass(type, loader))
				.filter((each) -> !each.isSealed())
				.forEach(factory::addInterface);
		}
		if (!subclass) {
			// It may be inherited from an interface that a proxy cannot have
			factory.addInterface(DataSource.class);
		}
		factory.setProxyTargetClass(subclass);
		factory.addAdvisor(new DefaultPointcutAdvisor(GET_CONNECTION, connecting));
		factory.addAdvice(others);
		return factory;
	}

	@SuppressWarnings("ReferenceEquality") // a proxy may equal its target
	private static @Nullable Object forward(MethodInvocation call, FencedDataSource fenced) throws Throwable {
		DataSource target = fenced.getWrappedObject();
		if (call.getMethod().getDeclaringClass() == FencedBean.class) {
			return call.getMethod().getName().equals("fencedDataSource") ? fenced
					: (target instanceof InfrastructureProxy inner) ? inner.getWrappedObject() : target;
		}
		// A pool knows only its own connections, for example to evict one
		Object[] arguments = call.getArguments();
		Arrays.setAll(arguments, (i) -> fenced.targetOf(arguments[i]));
		Object result = call.proceed();
		// Spring would return the proxy in place of its target
		return (result == target && !BUILDER_UNWRAPS_PROXIES && call.getMethod().getName().equals("unwrap")
				&& Arrays.asList(arguments).contains(DataSource.class)) ? fenced : result;
	}

	private static boolean hasUnwrapRoot() {
		String type = "org.springframework.boot.jdbc.DataSourceUnwrapper";
		ClassLoader loader = FencedBeans.class.getClassLoader();
		return ClassUtils.isPresent(type, loader) && ReflectionUtils
			.findMethod(ClassUtils.resolveClassName(type, loader), "unwrapRoot", DataSource.class) != null;
	}

	/**
	 * Spring Boot's metrics read the field in which HikariCP keeps its pool, which starts
	 * in the constructor or with the first connection.
	 */
	private static void copyFields(DataSource target, Object proxy) {
		if (proxy.getClass().getSuperclass() == target.getClass()) {
			ReflectionUtils.shallowCopyFieldState(target, proxy);
		}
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
				copyFields(this.fenced.getWrappedObject(), ((ProxyMethodInvocation) call).getProxy());
				this.started = true;
			}
			return (connection instanceof Connection opened) ? this.fenced.wrap(opened) : connection;
		}

	}

}
