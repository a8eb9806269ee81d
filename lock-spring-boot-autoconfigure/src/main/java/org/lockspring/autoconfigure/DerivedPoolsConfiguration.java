package org.lockspring.autoconfigure;

import org.lockspring.internal.pool.DerivedPools;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures the source of the library's own connection pools. */
@Configuration(proxyBeanMethods = false)
class DerivedPoolsConfiguration implements AopInfrastructureBean {

	@Bean
	DerivedPools distributedLockDerivedPools(ConfigurableApplicationContext context) {
		return new DerivedPools(context);
	}

}
