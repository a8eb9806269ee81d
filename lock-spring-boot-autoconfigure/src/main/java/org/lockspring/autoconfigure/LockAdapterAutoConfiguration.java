package org.lockspring.autoconfigure;

import net.javacrumbs.shedlock.core.LockProvider;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.annotation.SchedulerLockCheck;
import org.lockspring.autoconfigure.internal.boot.BootSpecific;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnSwitch;
import org.lockspring.core.LockOperations;
import org.lockspring.shedlock.ShedLockProvider;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;

/**
 * {@link org.springframework.boot.autoconfigure.EnableAutoConfiguration
 * Auto-configuration} for other libraries that use locks. It comes last, and does nothing
 * for a library that already has its locks.
 *
 * @since 0.1.0
 */
@AutoConfiguration(after = LockAutoConfiguration.class)
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnBean(LockOperations.class)
@Import(BootSpecific.Integration.class)
public final class LockAdapterAutoConfiguration implements AopInfrastructureBean {

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(LockProvider.class)
	@Import({ ReporterConfiguration.class, SchedulerLockCheck.class })
	static class ShedLock implements AopInfrastructureBean {

		private static final String COMPATIBLE = "lock.shedlock.compatible";

		@Bean
		@ConditionalOnMissingBean(LockProvider.class)
		ShedLockProvider distributedLockShedLockProvider(LockOperations operations, LockProperties properties) {
			if (properties.shedlock().compatible()) {
				throw new InvalidLockDefinitionException(COMPATIBLE,
						"the application has no LockProvider bean, so it would ignore the locks of old instances",
						"Keep the LockProvider bean until no old instance runs, then remove the bean and the property");
			}
			return new ShedLockProvider(operations, LockMode.EFFICIENCY);
		}

		/**
		 * Replaces the provider of the application. ShedLock does not choose between two
		 * beans.
		 */
		@Bean
		@ConditionalOnSwitch(name = COMPATIBLE)
		static BeanPostProcessor distributedLockShedLockPostProcessor(ObjectProvider<LockOperations> operations) {
			return new BeanPostProcessor() {

				@Override
				public Object postProcessAfterInitialization(Object bean, String name) {
					return (bean instanceof LockProvider former && !(bean instanceof ShedLockProvider))
							? new ShedLockProvider(operations.getObject(), LockMode.EFFICIENCY).alongside(former)
							: bean;
				}

			};
		}

	}

}
