package org.lockspring.autoconfigure.internal.jdbc;

import org.jspecify.annotations.Nullable;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDialect;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures the names of the tables and the dialects, for JDBC and R2DBC. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(LockTablesConfiguration.Names.class)
public class LockTablesConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean
	LockTables distributedLockTables(Names names, ObjectProvider<SqlDialect> dialects) {
		return new LockTables(names.schema(), names.prefix(), dialects.orderedStream().toList());
	}

	/**
	 * Names of the tables.
	 *
	 * @param schema Schema of the tables. Defaults to that of the connection.
	 * @param prefix Prefix of the tables 'entry', 'fence' and 'run'. Instances with
	 * different tables do not exclude each other.
	 */
	@ConfigurationProperties("lock.tables")
	record Names(@Nullable String schema, @DefaultValue("lock_") String prefix) implements AopInfrastructureBean {
	}

}
