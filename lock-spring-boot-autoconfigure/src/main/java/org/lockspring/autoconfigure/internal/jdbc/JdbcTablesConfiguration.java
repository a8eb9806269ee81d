package org.lockspring.autoconfigure.internal.jdbc;

import org.lockspring.autoconfigure.internal.check.RequiredTables;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

/** Configures what creates the tables, and what checks them at startup. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({ JdbcTemplate.class, DataSourceScriptDatabaseInitializer.class })
@EnableConfigurationProperties(TableSetup.Settings.class)
@Import(LockTablesConfiguration.class)
public class JdbcTablesConfiguration implements AopInfrastructureBean {

	@Bean
	TableSetup distributedLockTableSetup(LockTables tables, TableSetup.Settings settings) {
		return new TableSetup(tables, settings);
	}

	@Bean
	RequiredTables distributedLockRequiredTables(ListableBeanFactory beanFactory, LockTables tables) {
		return new RequiredTables(beanFactory, tables);
	}

}
