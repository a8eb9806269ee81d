package org.lockspring.benchmarks;

import org.lockspring.autoconfigure.LockFencingAutoConfiguration;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** The {@link JpaApplication} with Redis and the starter. */
@Configuration(proxyBeanMethods = false)
@ImportAutoConfiguration(LockFencingAutoConfiguration.class)
@Import({ JpaApplication.class, LockingApplication.class })
class LockingJpaApplication {

}
