package org.lockspring.autoconfigure.internal.jdbc;

import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.sql.init.DatabaseInitializationMode;

/** The names of the tables, and whether the library creates them. */
public record TableSetup(LockTables tables, TableSetup.Settings settings) implements AopInfrastructureBean {

	/**
	 * Settings of all tables.
	 *
	 * @param initialize Whether to create the tables.
	 */
	@ConfigurationProperties("lock.tables")
	public record Settings(
			@DefaultValue("embedded") DatabaseInitializationMode initialize) implements AopInfrastructureBean {
	}

}
