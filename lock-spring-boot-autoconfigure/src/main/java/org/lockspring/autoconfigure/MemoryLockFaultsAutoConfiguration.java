package org.lockspring.autoconfigure;

import org.lockspring.core.LockSettings;
import org.lockspring.memory.LockFaults;
import org.lockspring.memory.MemoryLockBackend;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;

/**
 * {@link org.springframework.boot.autoconfigure.EnableAutoConfiguration
 * Auto-configuration} for {@link LockFaults}. It requires Spring's test framework, so
 * that locks in production do not pay for it. It follows the guards, so that a lock is
 * lost after its token has been claimed.
 *
 * @since 0.1.0
 */
@AutoConfiguration(
		after = { LockAutoConfiguration.class, LockFencingAutoConfiguration.class, LockR2dbcAutoConfiguration.class })
@ConditionalOnClass(name = "org.springframework.test.context.TestContext")
@ConditionalOnBean(LockSettings.class)
@ConditionalOnSingleCandidate(MemoryLockBackend.class)
public final class MemoryLockFaultsAutoConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean
	LockFaults distributedLockFaults(MemoryLockBackend backend, LockSettings settings) {
		return new LockFaults(backend, settings);
	}

}
