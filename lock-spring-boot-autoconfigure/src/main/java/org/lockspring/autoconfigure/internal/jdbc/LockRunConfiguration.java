package org.lockspring.autoconfigure.internal.jdbc;

import java.util.Set;

import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.condition.OnGuardedDataSource;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.core.LockSettings;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.transaction.JdbcRunStore;
import org.lockspring.once.LockRuns;
import org.lockspring.once.internal.OnceRuns;
import org.lockspring.once.internal.RunDatabase;
import org.lockspring.once.internal.RunListener;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Configures the memory of work that is done once. It is in the guarded database, whose
 * transactions do the work.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({ JdbcTemplate.class, DataSourceScriptDatabaseInitializer.class })
@Conditional(OnGuardedDataSource.class)
@EnableConfigurationProperties(LockRunConfiguration.SharingProperties.class)
@Import({ DatabaseInitializationDependencyConfigurer.class, EarlyTransactionConfiguration.class,
		JdbcTablesConfiguration.class })
public class LockRunConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean(RunStore.class)
	@DependsOnDatabaseInitialization
	JdbcRunStore distributedLockRunStore(LockProperties properties, LockTables tables, BeanFactory beanFactory,
			Reporter reporter) {
		return new JdbcRunStore(properties.fencing().jdbc().resolve(beanFactory), tables, beanFactory,
				properties.fencing().claimTimeout(), properties.once().retention(), reporter);
	}

	@Bean
	LockTableInitializer distributedLockRunDataSourceScriptDatabaseInitializer(LockProperties properties,
			TableSetup setup, BeanFactory beanFactory) {
		return new LockTableInitializer(properties.fencing().jdbc().resolve(beanFactory), "run", setup);
	}

	@Bean
	@Lazy
	@ConditionalOnMissingBean
	LockRuns distributedLockRuns(RunStore store, LockSettings settings) {
		return new LockRuns(store::latest, settings);
	}

	@Bean
	@Lazy
	@ConditionalOnMissingBean
	OnceRuns distributedLockOnceRuns(RunStore store, LockSettings settings, SharingProperties sharing,
			ObjectProvider<RunListener> listener) {
		RunDatabase database = (store instanceof JdbcRunStore jdbc) ? jdbc.database() : null;
		OnceRuns runs = new OnceRuns(store, database, settings, sharing.otherNamespaces());
		listener.ifAvailable(runs::countWith);
		return runs;
	}

	/**
	 * Properties of a table that several applications use.
	 *
	 * @param otherNamespaces Namespaces of other applications that use the same table and
	 * the same keys. Their runs are not reported as those of a former name of this
	 * application.
	 */
	@ConfigurationProperties("lock.once")
	record SharingProperties(@DefaultValue Set<String> otherNamespaces) implements AopInfrastructureBean {

	}

}
