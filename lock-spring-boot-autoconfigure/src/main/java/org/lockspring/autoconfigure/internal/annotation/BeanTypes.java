package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Method;
import java.util.stream.Stream;

import org.apache.commons.logging.LogFactory;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils.MethodFilter;

/** Finds cron methods in the bean definitions. Creates no bean. */
final class BeanTypes {

	private BeanTypes() {
	}

	/** Return the classes of the beans, as far as they are known. */
	static Stream<Class<?>> in(ListableBeanFactory beans) {
		return Stream.of(beans.getBeanDefinitionNames()).flatMap((name) -> of(beans, name)).distinct();
	}

	private static Stream<Class<?>> of(ListableBeanFactory beans, String name) {
		try {
			return Stream.<Class<?>>ofNullable(beans.getType(name, false)).map(ClassUtils::getUserClass);
		}
		catch (BeansException ex) {
			LogFactory.getLog(BeanTypes.class).debug("The type of bean '" + name + "' cannot be determined", ex);
			return Stream.empty();
		}
	}

	static Stream<Method> cronMethods(Class<?> type) {
		try {
			return MethodIntrospector
				.selectMethods(type,
						(MethodFilter) (method) -> MergedAnnotations.from(method)
							.stream(Scheduled.class)
							.anyMatch((scheduled) -> !scheduled.getString("cron").isEmpty()))
				.stream();
		}
		catch (IllegalStateException ex) {
			// Spring could not schedule the methods of such a bean either
			LogFactory.getLog(BeanTypes.class).debug(type.getName() + " refers to a missing class", ex);
			return Stream.empty();
		}
	}

}
