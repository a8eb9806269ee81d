package org.lockspring.autoconfigure.internal.jdbc;

import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.lockspring.autoconfigure.LockDataSource;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnBackend;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnLocksEnabled;
import org.lockspring.autoconfigure.internal.condition.LockBackendType;
import org.lockspring.autoconfigure.internal.condition.OnModeOutsideMongo;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.internal.CallerContext;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Configures the backend 'jdbc' if a property names it or no other backend is available:
 * most applications have a database, and few of them want their locks there if they have
 * something faster. This configuration must therefore follow those of all other backends,
 * except 'mongodb'.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({ JdbcTemplate.class, DataSourceScriptDatabaseInitializer.class })
@ConditionalOnLocksEnabled
@Conditional({ JdbcLockConfiguration.OnLockDataSource.class, JdbcLockConfiguration.OnJdbcBackend.class })
@Import({ DatabaseInitializationDependencyConfigurer.class, JdbcTablesConfiguration.class,
		DerivedPoolsConfiguration.class })
public class JdbcLockConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean
	@DependsOnDatabaseInitialization
	JdbcLockBackend distributedLockJdbcBackend(ObjectProvider<DataSource> dataSource,
			@LockDataSource ObjectProvider<DataSource> lockDataSource, LockProperties properties, LockTables tables,
			ObjectProvider<CallerContext> contexts, DerivedPools copies, Reporter reporter) {
		LockProperties.Jdbc jdbc = properties.jdbc();
		DataSource marked = lockDataSource.getIfAvailable();
		if (marked != null) {
			return new JdbcLockBackend(marked, tables, UnaryOperator.identity(), jdbc.retention(), jdbc.timeout());
		}
		DataSource application = dataSource.getObject();
		LockPools derived = new LockPools(copies, jdbc.timeout(), contexts, reporter,
				properties.efficiency().backend() == LockBackendType.JDBC
						|| properties.correctness().backend() == LockBackendType.JDBC,
				PoolWrappers.routes(application));
		return new JdbcLockBackend(application, tables, derived, jdbc.retention(), jdbc.timeout());
	}

	@Bean
	LockTableInitializer distributedLockDataSourceScriptDatabaseInitializer(ObjectProvider<DataSource> dataSource,
			@LockDataSource ObjectProvider<DataSource> lockDataSource, TableSetup setup) {
		return new LockTableInitializer(lockDataSource.getIfAvailable(dataSource::getObject), "lock", setup);
	}

	@Bean
	ReactiveTenantCheck distributedLockReactiveTenantCheck(ObjectProvider<DataSource> dataSource,
			@LockDataSource ObjectProvider<DataSource> lockDataSource, LockBackends backends,
			ObjectProvider<LockDefinitionValidator> definitions, Environment environment, Reporter reporter) {
		return new ReactiveTenantCheck(lockDataSource.getIfAvailable(dataSource::getObject), backends, definitions,
				"auto".equalsIgnoreCase(
						Binder.get(environment).bind("spring.reactor.context-propagation", String.class).orElse("")),
				reporter);
	}

	static class OnLockDataSource extends AnyNestedCondition {

		OnLockDataSource() {
			super(ConfigurationPhase.REGISTER_BEAN);
		}

		@ConditionalOnSingleCandidate(DataSource.class)
		static class SingleCandidate {

		}

		@ConditionalOnBean(annotation = LockDataSource.class)
		static class Marked {

		}

	}

	static class OnJdbcBackend extends AnyNestedCondition {

		OnJdbcBackend() {
			super(ConfigurationPhase.REGISTER_BEAN);
		}

		@ConditionalOnBackend(LockBackendType.JDBC)
		static class Named {

		}

		@ConditionalOnMissingBean(LockBackend.class)
		@Conditional(OnModeOutsideMongo.class)
		static class NoOtherBackend {

		}

	}

}
