package org.lockspring.autoconfigure.internal.check;

import java.util.List;

import org.lockspring.internal.report.Reporter;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Checks the names and the values of the properties at startup.
 *
 * @param enabled the value of {@code lock.enabled}
 */
public record PropertyCheck(ConfigurableEnvironment environment, ConfigurableListableBeanFactory beanFactory,
		boolean enabled, String namespace,
		Reporter reporter) implements SmartInitializingSingleton, AopInfrastructureBean {

	@Override
	public void afterSingletonsInstantiated() {
		List<KnownProperty> known = KnownProperty.all();
		if (!known.isEmpty()) {
			new PropertyNameCheck(known, this.environment, this.beanFactory).check(this.reporter);
		}
		PropertyValueCheck values = new PropertyValueCheck(Binder.get(this.environment), this.reporter);
		values.checkDurations(known);
		// A developer's machine lacks the variables of a deployment, and has no store
		if (this.enabled) {
			values.checkTexts(known);
			values.checkNamespace(this.namespace);
		}
	}

}
