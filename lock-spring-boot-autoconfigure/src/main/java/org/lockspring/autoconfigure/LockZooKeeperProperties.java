package org.lockspring.autoconfigure;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * A copy of the properties {@code lock.zookeeper.*}. The library does not read it.
 *
 * @since 0.1.0
 * @deprecated in favor of {@link LockProperties#zookeeper()}
 */
@Deprecated(since = "0.1.0")
public record LockZooKeeperProperties(@Nullable String connectString, Duration sessionTimeout, Duration timeout,
		@Nullable String user, @Nullable String password) implements AopInfrastructureBean {

}
