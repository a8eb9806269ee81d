package org.lockspring.boot3.internal;

import org.lockspring.LockMode;
import org.lockspring.boot3.IntegrationLockRegistry;
import org.lockspring.core.LockOperations;
import org.lockspring.core.LockSettings;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/** Configures the registry for Spring Integration 6. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(RenewableLockRegistry.class)
@ConditionalOnMissingBean(LockRegistry.class)
class IntegrationConfiguration implements AopInfrastructureBean {

	@Bean
	IntegrationLockRegistry distributedLockIntegrationRegistry(LockOperations operations, LockSettings settings) {
		return new IntegrationLockRegistry(operations, LockMode.EFFICIENCY, settings.ttl());
	}

}
