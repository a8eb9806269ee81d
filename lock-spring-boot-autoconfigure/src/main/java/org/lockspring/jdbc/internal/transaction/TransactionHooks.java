package org.lockspring.jdbc.internal.transaction;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;

import org.springframework.aop.support.AopUtils;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;

/**
 * Finds code of the application that runs when a transaction begins. It could give the
 * transaction another schema or connection than a query before it has.
 */
final class TransactionHooks {

	private static final String FACTORY = "entityManagerFactory";

	/** The properties of JPA's manager that also have a default. */
	private static final List<String> JPA_PROPERTIES = List.of("jpaDialect",
			FACTORY + ".sessionFactoryOptions.interceptor");

	private static final List<String> HIBERNATE_SETTINGS = List.of("hibernate.connection.provider_class",
			"hibernate.session.events.auto", "hibernate.session_factory.session_scoped_interceptor");

	private static final Pattern FRAMEWORKS = Pattern
		.compile("org[.](springframework|hibernate|lockspring[.]\\w+[.]internal)[.]");

	private TransactionHooks() {
	}

	/** Return {@code true} also if the manager cannot be examined. */
	static boolean mayExist(@Nullable Object candidate) {
		if (!(candidate instanceof AbstractPlatformTransactionManager manager) || !isFramework(manager)
				|| !manager.getTransactionExecutionListeners().stream().allMatch(TransactionHooks::isFramework)) {
			return true;
		}
		BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(manager);
		return properties.isReadableProperty(FACTORY)
				&& (hasJpaHook(properties) || mayInitialize(manager, properties.getPropertyValue(FACTORY)));
	}

	private static boolean hasJpaHook(BeanWrapper manager) {
		return JPA_PROPERTIES.stream()
			.anyMatch((name) -> !manager.isReadableProperty(name) || !isFramework(manager.getPropertyValue(name)))
				|| HIBERNATE_SETTINGS.stream()
					.anyMatch((name) -> manager.getPropertyValue(FACTORY + ".properties[" + name + "]") != null);
	}

	/** Both the manager and the bean of its factory can initialize an entity manager. */
	private static boolean mayInitialize(Object manager, @Nullable Object factory) {
		Optional<Object> bean = (factory != null && Proxy.isProxyClass(factory.getClass()))
				? PrivateMember.JPA_FACTORY_BEAN.get(Proxy.getInvocationHandler(factory)) : Optional.empty();
		return bean.isEmpty() || Stream.of(PrivateMember.JPA_MANAGER_INITIALIZER, PrivateMember.JPA_FACTORY_INITIALIZER)
			.anyMatch((member) -> member.isMissing() || member.get(manager).isPresent()
					|| bean.flatMap(member::get).isPresent());
	}

	private static boolean isFramework(@Nullable Object hook) {
		return hook == null
				|| (!AopUtils.isAopProxy(hook) && FRAMEWORKS.matcher(hook.getClass().getName()).lookingAt());
	}

}
