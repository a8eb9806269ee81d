package org.lockspring.autoconfigure;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of a migration from Redisson.
 *
 * @param compatible Whether each lock also holds the RLock of the same name, through the
 * application's RedissonClient. During a rolling deployment, this excludes instances that
 * use only that one.
 * @param namePrefix Text before the key in the name of the RLock, for example 'lock4j:'.
 * @since 0.1.0
 */
@ConfigurationProperties("lock.redisson")
public record LockRedissonProperties(boolean compatible,
		@DefaultValue("") String namePrefix) implements AopInfrastructureBean {

}
