package org.lockspring.autoconfigure;

import java.time.Duration;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.jdbc.init.DatabaseInitializationProperties;

/**
 * A copy of the properties {@code lock.jdbc.*}. The library does not read it. It requires
 * Spring Boot 4.
 *
 * @since 0.1.0
 * @deprecated in favor of {@link LockProperties#jdbc()}
 */
@Deprecated(since = "0.1.0")
public class LockJdbcProperties extends DatabaseInitializationProperties implements AopInfrastructureBean {

	private Duration retention = Duration.ofDays(7);

	private Duration timeout = Duration.ofSeconds(5);

	public Duration getRetention() {
		return this.retention;
	}

	public void setRetention(Duration retention) {
		this.retention = retention;
	}

	public Duration getTimeout() {
		return this.timeout;
	}

	public void setTimeout(Duration timeout) {
		this.timeout = timeout;
	}

	@Override
	public String getDefaultSchemaLocation() {
		return TableScript.location("lock");
	}

}
