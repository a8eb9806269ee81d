package org.lockspring.annotation.internal.method;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.core.MethodIntrospector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** One of Spring's cache operations on a method of a bean. */
public record CachedMethod(Method method, Class<?> type, CacheOperation operation) {

	/** Find those of all beans, without creating one. */
	public static Stream<CachedMethod> all(ConfigurableListableBeanFactory beans, CacheOperationSource source) {
		return Stream.of(beans.getBeanDefinitionNames()).flatMap((name) -> ofBean(name, beans, source).stream());
	}

	private static List<CachedMethod> ofBean(String name, ConfigurableListableBeanFactory beans,
			CacheOperationSource source) {
		try {
			Class<?> found = beans.containsSingleton(name) ? AutoProxyUtils.determineTargetClass(beans, name)
					: beans.getType(name, false);
			if (found == null || !source.isCandidateClass(found)) {
				return List.of();
			}
			Class<?> type = ClassUtils.getUserClass(found);
			return MethodIntrospector.selectMethods(type, ReflectionUtils.USER_DECLARED_METHODS)
				.stream()
				.flatMap((method) -> Stream.ofNullable(source.getCacheOperations(method, type))
					.flatMap(Collection::stream)
					.map((operation) -> new CachedMethod(method, type, operation)))
				.toList();
		}
		catch (BeansException | IllegalStateException ex) {
			return List.of(); // a class that cannot be examined has no proxy either
		}
	}

}
