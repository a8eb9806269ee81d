package org.lockspring.autoconfigure;

import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import reactor.core.publisher.Flux;

/**
 * {@link org.springframework.boot.autoconfigure.EnableAutoConfiguration
 * Auto-configuration} for a {@link ReactiveLockTemplate}, also without
 * {@link LockAutoConfiguration}. An application that excludes this class has none.
 *
 * @since 0.1.0
 */
@AutoConfiguration(after = LockAutoConfiguration.class)
@ConditionalOnClass(Flux.class)
@ConditionalOnSingleCandidate(LockTemplate.class)
@Import(LockBeanAliases.class)
public final class LockReactiveAutoConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean
	ReactiveLockTemplate distributedLockReactiveTemplate(LockTemplate template) {
		return new ReactiveLockTemplate(template);
	}

}
