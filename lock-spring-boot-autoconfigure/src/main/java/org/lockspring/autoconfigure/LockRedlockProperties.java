package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * A copy of the properties {@code lock.redlock.*}. The library does not read it.
 *
 * @since 0.1.0
 * @deprecated in favor of {@link LockProperties#redlock()}
 */
@Deprecated(since = "0.1.0")
public record LockRedlockProperties(List<String> nodes, @Nullable Integer quorum, Duration nodeTimeout,
		Duration quarantine, boolean bootstrap, boolean confirm, Ssl ssl) implements AopInfrastructureBean {

	public record Ssl(@Nullable String bundle) {

	}

}
