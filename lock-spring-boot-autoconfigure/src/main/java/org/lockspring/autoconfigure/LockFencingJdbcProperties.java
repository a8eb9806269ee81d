package org.lockspring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.jdbc.init.DatabaseInitializationProperties;

/**
 * A copy of the properties {@code lock.fencing.jdbc.*}. The library does not read it. It
 * requires Spring Boot 4.
 *
 * @since 0.1.0
 * @deprecated in favor of {@link LockProperties#fencing()}
 */
@Deprecated(since = "0.1.0")
public class LockFencingJdbcProperties extends DatabaseInitializationProperties implements AopInfrastructureBean {

	private @Nullable String dataSource;

	public @Nullable String getDataSource() {
		return this.dataSource;
	}

	public void setDataSource(@Nullable String dataSource) {
		this.dataSource = dataSource;
	}

	@Override
	public String getDefaultSchemaLocation() {
		return TableScript.location("fence");
	}

}
