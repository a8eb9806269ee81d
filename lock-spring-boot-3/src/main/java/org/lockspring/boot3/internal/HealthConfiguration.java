package org.lockspring.boot3.internal;

import java.util.List;
import java.util.function.Supplier;

import org.lockspring.assumption.LockAssumptions;
import org.lockspring.assumption.internal.LockHealth;
import org.lockspring.assumption.internal.StoreProbe;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.sql.internal.BlockedLocks;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.AbstractHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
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
	Indicator lockHealthIndicator(LockTemplate template, LockBackends backends, LockSettings settings,
			LockAssumptions assumptions, ObjectProvider<FencingGuard> guards, LockProperties properties,
			BeanFactory beanFactory) {
		Supplier<List<FencingGuard>> claiming = () -> properties.fencing().claimOnAcquire()
				? guards.orderedStream().toList() : List.of();
		return new Indicator(new LockHealth(template, new StoreProbe(backends, settings), assumptions, claiming,
				BlockedLocks.in(beanFactory)));
	}

	static final class Indicator extends AbstractHealthIndicator implements AopInfrastructureBean {

		private final LockHealth health;

		Indicator(LockHealth health) {
			super(LockHealth.UNKNOWN);
			this.health = health;
		}

		@Override
		protected void doHealthCheck(Health.Builder builder) {
			this.health.check(builder::status, builder::withDetail);
		}

	}

}
