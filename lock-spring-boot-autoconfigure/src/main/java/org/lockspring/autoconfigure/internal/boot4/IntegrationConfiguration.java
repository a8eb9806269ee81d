package org.lockspring.autoconfigure.internal.boot4;

import org.lockspring.LockMode;
import org.lockspring.core.LockOperations;
import org.lockspring.core.LockSettings;
import org.lockspring.integration.IntegrationLockRegistry;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.LockRegistry;

/** Configures the registry for Spring Integration 7. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(DistributedLock.class)
@ConditionalOnMissingBean(LockRegistry.class)
class IntegrationConfiguration implements AopInfrastructureBean {

	@Bean
	IntegrationLockRegistry distributedLockIntegrationRegistry(LockOperations operations, LockSettings settings) {
		return new IntegrationLockRegistry(operations, LockMode.EFFICIENCY, settings.ttl());
	}

}
