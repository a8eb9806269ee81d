package org.lockspring.autoconfigure.internal.boot4;

import java.util.List;
import java.util.function.Supplier;

import org.lockspring.actuate.LockHealthIndicator;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures the health indicator {@code lock}. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({ HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class })
@ConditionalOnEnabledHealthIndicator("lock")
@ConditionalOnBean({ LockTemplate.class, LockAssumptions.class })
@EnableConfigurationProperties(LockProperties.class)
class HealthConfiguration implements AopInfrastructureBean {

	/** The name of the bean is the name of the indicator. */
	@Bean
	@ConditionalOnMissingBean(name = { "lockHealthIndicator", "lockHealthContributor" })
	LockHealthIndicator lockHealthIndicator(LockTemplate template, LockBackends backends, LockSettings settings,
			LockAssumptions assumptions, ObjectProvider<FencingGuard> guards, LockProperties properties) {
		Supplier<List<FencingGuard>> claiming = () -> properties.fencing().claimOnAcquire()
				? guards.orderedStream().toList() : List.of();
		return new LockHealthIndicator(template, backends, settings, assumptions, claiming);
	}

}
