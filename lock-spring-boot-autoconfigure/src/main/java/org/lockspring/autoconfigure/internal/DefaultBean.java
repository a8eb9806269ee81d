package org.lockspring.autoconfigure.internal;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;

/** Finds the bean that an injection point without a qualifier gets. */
final class DefaultBean {

	private DefaultBean() {
	}

	static <T> T of(Class<T> type, BeanFactory beanFactory) {
		try {
			return beanFactory.getBean(type);
		}
		catch (NoUniqueBeanDefinitionException ex) {
			// In the first versions of Spring Boot 3.4, a lookup ignores
			// 'defaultCandidate'
			List<String> names = Stream.ofNullable(ex.getBeanNamesFound())
				.flatMap(Collection::stream)
				.filter((name) -> isDefaultCandidate(name, beanFactory))
				.toList();
			if (names.size() != 1) {
				throw ex;
			}
			return beanFactory.getBean(names.get(0), type);
		}
	}

	private static boolean isDefaultCandidate(String name, BeanFactory beanFactory) {
		return !(beanFactory instanceof ConfigurableListableBeanFactory beans && beans.containsBeanDefinition(name)
				&& beans.getBeanDefinition(name) instanceof AbstractBeanDefinition definition)
				|| definition.isDefaultCandidate();
	}

}
