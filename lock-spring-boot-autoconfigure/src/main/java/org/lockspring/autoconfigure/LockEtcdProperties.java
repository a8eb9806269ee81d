package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * A copy of the properties {@code lock.etcd.*}. The library does not read it.
 * 
 * @since 0.1.0
 * @deprecated in favor of {@link LockProperties#etcd()}
 */
@Deprecated(since = "0.1.0")
public record LockEtcdProperties(List<String> endpoints, @Nullable String user, @Nullable String password,
		Duration timeout, Ssl ssl) implements AopInfrastructureBean {

	public record Ssl(@Nullable String bundle) {

	}

}
