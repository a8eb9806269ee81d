package org.lockspring.autoconfigure.internal.store;

import java.util.List;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of a migration from Redisson.
 *
 * @param names Names of the RLocks that old instances use during a rolling deployment. A
 * lock with such a name also holds the RLock, through the application's RedissonClient.
 * An asterisk matches any text.
 * @param namePrefix Text before the key in the name of the RLock, for example 'lock4j:'.
 */
@ConfigurationProperties("lock.redisson")
record LockRedissonProperties(@DefaultValue List<String> names,
		@DefaultValue("") String namePrefix) implements AopInfrastructureBean {

}
