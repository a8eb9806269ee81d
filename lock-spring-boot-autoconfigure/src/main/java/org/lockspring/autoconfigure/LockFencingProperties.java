package org.lockspring.autoconfigure;

import java.time.Duration;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * A copy of the properties {@code lock.fencing.*}. The library does not read it.
 *
 * @since 0.1.0
 * @deprecated in favor of {@link LockProperties#fencing()}
 */
@Deprecated(since = "0.1.0")
public record LockFencingProperties(boolean claimOnAcquire, Duration claimTimeout) implements AopInfrastructureBean {

}
