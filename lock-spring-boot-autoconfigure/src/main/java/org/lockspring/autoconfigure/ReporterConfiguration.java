package org.lockspring.autoconfigure;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;

import org.lockspring.autoconfigure.internal.OnMistake;
import org.lockspring.autoconfigure.internal.check.StartChecks;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.util.PatternMatchUtils;

/** Configures the reporter, which needs no bean because post-processors receive it. */
@Configuration(proxyBeanMethods = false)
class ReporterConfiguration implements AopInfrastructureBean {

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static Reporter distributedLockReporter(Environment environment) {
		Binder binder = Binder.get(environment);
		Map<Risk, List<String>> intended = new EnumMap<>(Risk.class);
		if (mayDeclareIntentions(environment)) {
			for (Risk risk : Risk.values()) {
				binder.bind(risk.property(), Bindable.listOf(String.class))
					.ifBound((names) -> intended.put(risk, names));
			}
		}
		return new Reporter(binder.bind("lock.on-mistake", OnMistake.class).orElse(OnMistake.FAIL) == OnMistake.FAIL,
				(risk, name) -> intended.getOrDefault(risk, List.of())
					.stream()
					.anyMatch((pattern) -> PatternMatchUtils.simpleMatch(pattern.strip(), name)));
	}

	/** This bean is registered first, so the checks run before any election is set up. */
	@Bean
	static StartChecks distributedLockStartChecks(ListableBeanFactory beanFactory) {
		return new StartChecks(beanFactory);
	}

	/** For each list, the binder searches all names of all sources. */
	private static boolean mayDeclareIntentions(Environment environment) {
		ConfigurationPropertyName group = ConfigurationPropertyName.of("lock.intended");
		for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
			if (source.containsDescendantOf(group) != ConfigurationPropertyState.ABSENT) {
				return true;
			}
		}
		return false;
	}

}
