package org.lockspring.autoconfigure.internal.jdbc;

import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Explains a start that has failed because a replaced {@code DataSource} was needed by
 * its class. It comes first, because Spring Boot would advise a subclass proxy.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
record ReplacedDataSourceFailureAnalyzer(@Nullable BeanFactory beanFactory) implements FailureAnalyzer {

	@Override
	public @Nullable FailureAnalysis analyze(Throwable failure) {
		if (!(this.beanFactory instanceof ConfigurableListableBeanFactory beans)) {
			return null;
		}
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
		return Stream.of(beans.getBeanDefinitionNames())
			.map((name) -> beans.getBeanDefinition(name).getAttribute(Replacement.ATTRIBUTE))
			.filter(Replacement.class::isInstance)
			.map(Replacement.class::cast)
			.filter((replacement) -> replacement.explains(cause))
			.findFirst()
			.map((replacement) -> replacement.describe(failure))
			.orElse(null);
	}

	/** An attribute of the definition of a bean that has lost its class. */
	record Replacement(String beanName, Class<?> original, Class<?> proxy) {

		static final String ATTRIBUTE = Replacement.class.getName();

		private boolean explains(Throwable cause) {
			if (cause instanceof NoSuchBeanDefinitionException missing
					&& !(cause instanceof NoUniqueBeanDefinitionException)) {
				Class<?> type = missing.getBeanType();
				return type != null && type.isAssignableFrom(this.original) && !type.isAssignableFrom(this.proxy);
			}
			// An injection, a call of the @Bean method and a cast all name the proxy
			return String.valueOf(cause.getMessage()).matches("(?s).*\\Q" + this.proxy.getName() + "\\E\\b.*");
		}

		private FailureAnalysis describe(Throwable failure) {
			return new FailureAnalysis(
					("The DataSource '%s' is needed by its class, but the bean has only the interfaces of %s. "
							+ "Locks must observe its connections, and a class that is final or has final methods "
							+ "cannot have a proxy.%n%n%s")
						.formatted(this.beanName, this.original.getName(), failure.getMessage()),
					("Remove 'final' from the class and its methods; in Kotlin, make them 'open'. Or inject the bean "
							+ "as a DataSource, and call unwrap(%s.class) for the methods of that class. Keep taking "
							+ "connections from the bean, because those of the unwrapped object are not fenced.")
						.formatted(this.original.getSimpleName()),
					failure);
		}

	}

}
