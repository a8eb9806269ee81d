package org.lockspring.autoconfigure.internal.jdbc;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures the source of the library's own connection pools. */
@Configuration(proxyBeanMethods = false)
public class DerivedPoolsConfiguration implements AopInfrastructureBean {

	@Bean
	DerivedPools distributedLockDerivedPools(ConfigurableApplicationContext context) {
		return new DerivedPools(context);
	}

}
