package org.lockspring.autoconfigure.internal.jdbc;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.core.LockOperations;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.SenderLocks;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Finds the application's beans that take locks: those with a locked method, and those
 * that are given the API for locks. It creates no bean, so it sees only the declared type
 * of one that does not exist yet.
 */
final class LockUsers {

	private static final List<Class<?>> API = List.of(LockOperations.class, LockRegistry.class, SenderLocks.class);

	private LockUsers() {
	}

	static boolean existIn(ConfigurableListableBeanFactory beans) {
		return Stream.of(beans.getBeanDefinitionNames())
			.flatMap((name) -> applicationTypes(beans, name))
			.anyMatch((type) -> LockDeclarations.mayContain(type) || usesApi(type));
	}

	private static Stream<Class<?>> applicationTypes(ConfigurableListableBeanFactory beans, String name) {
		try {
			BeanDefinition definition = beans.getMergedBeanDefinition(name);
			String factory = definition.getFactoryBeanName();
			if (factory != null && isInfrastructure(beans.getType(factory, false))) {
				return Stream.empty();
			}
			// A proxy with only interfaces hides the declared class
			return Stream.<Class<?>>of(beans.getType(name, false), definition.getResolvableType().resolve())
				.filter(Objects::nonNull)
				.filter((type) -> !isInfrastructure(type));
		}
		catch (BeansException ex) {
			LogFactory.getLog(LockUsers.class).debug("The type of bean '" + name + "' cannot be determined", ex);
			return Stream.empty();
		}
	}

	/** The library's own beans and configurations have this interface. */
	private static boolean isInfrastructure(@Nullable Class<?> type) {
		return type != null && AopInfrastructureBean.class.isAssignableFrom(type);
	}

	private static boolean usesApi(@Nullable Class<?> type) {
		if (type == null || type.getName().startsWith("java.")) {
			return false;
		}
		try {
			Stream<Type> parameters = Stream
				.<Executable>concat(Stream.of(type.getDeclaredConstructors()), Stream.of(type.getDeclaredMethods()))
				.flatMap((member) -> Stream.of(member.getGenericParameterTypes()));
			return Stream.concat(parameters, Stream.of(type.getDeclaredFields()).map(Field::getGenericType))
				.anyMatch(LockUsers::isApi) || usesApi(type.getSuperclass());
		}
		catch (TypeNotPresentException | LinkageError ex) {
			LogFactory.getLog(LockUsers.class).debug(type.getName() + " refers to a missing class", ex);
			return false;
		}
	}

	private static boolean isApi(Type type) {
		return (type instanceof ParameterizedType provider)
				? Stream.of(provider.getActualTypeArguments()).anyMatch(LockUsers::isApi)
				: type instanceof Class<?> plain && API.stream().anyMatch((api) -> api.isAssignableFrom(plain));
	}

}
