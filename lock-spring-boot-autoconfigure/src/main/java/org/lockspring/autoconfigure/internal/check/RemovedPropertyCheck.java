package org.lockspring.autoconfigure.internal.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import org.lockspring.InvalidLockDefinitionException;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.Environment;

/**
 * Stops the start if a {@link RemovedProperty} is set. It runs before any bean is
 * created, because a bean could fail from the ignored setting, and so hide the cause.
 */
public record RemovedPropertyCheck(Environment environment) implements BeanFactoryPostProcessor, AopInfrastructureBean {

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
		List<String> names = new ArrayList<>();
		List<String> remedies = new ArrayList<>();
		for (RemovedProperty removed : RemovedProperty.all()) {
			find(removed.name()).ifPresent((found) -> {
				names.add(removed.name());
				remedies.add(removed.name() + ((found.getOrigin() != null) ? " (" + found.getOrigin() + ")" : "") + ": "
						+ removed.advice());
			});
		}
		if (!names.isEmpty()) {
			throw new InvalidLockDefinitionException(String.join(", ", names),
					(names.size() == 1) ? "this property has been removed" : "these properties have been removed",
					String.join(".\n\n", remedies));
		}
	}

	/**
	 * Ask for a value or a list, as the binder does. A search for all names below one
	 * would also find the valid {@code LOCK_INTENDED_UNPROTECTED_LISTENER}.
	 */
	private Optional<ConfigurationProperty> find(String name) {
		return StreamSupport.stream(ConfigurationPropertySources.get(this.environment).spliterator(), false)
			.flatMap((source) -> Stream.of(name, name + "[0]")
				.map((each) -> source.getConfigurationProperty(ConfigurationPropertyName.of(each))))
			.filter(Objects::nonNull)
			.findFirst();
	}

}
