package org.lockspring.autoconfigure.internal.jdbc;

import java.util.List;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.lockspring.LockMode;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.autoconfigure.internal.check.TransactionLockCheck;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnBackend;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnLocksEnabled;
import org.lockspring.autoconfigure.internal.condition.LockBackendType;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.transaction.JdbcTransactionLocks;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Configures the backend 'transaction', if a property names it: the locks for CORRECTNESS
 * belong to the transactions of the application.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({ JdbcTemplate.class, DataSourceScriptDatabaseInitializer.class })
@ConditionalOnLocksEnabled
@ConditionalOnBackend(LockBackendType.TRANSACTION)
@ConditionalOnBean(DataSource.class)
@Import({ DatabaseInitializationDependencyConfigurer.class, JdbcTablesConfiguration.class,
		DerivedPoolsConfiguration.class })
public class TransactionLockConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean(TransactionLocks.class)
	@DependsOnDatabaseInitialization
	JdbcTransactionLocks distributedLockTransactionLocks(LockProperties properties, LockTables tables,
			BeanFactory beanFactory, DerivedPools pools, Reporter reporter) {
		return new JdbcTransactionLocks(properties.fencing().jdbc().resolve(beanFactory), tables,
				(pool) -> pools.derive(pool, properties.jdbc().timeout()), beanFactory, properties.jdbc().retention(),
				reporter);
	}

	@Bean
	LockTableInitializer distributedLockTransactionDataSourceScriptDatabaseInitializer(LockProperties properties,
			TableSetup setup, BeanFactory beanFactory) {
		return new LockTableInitializer(properties.fencing().jdbc().resolve(beanFactory), "lock", setup);
	}

	@Bean
	@ConditionalOnBean(JdbcTransactionLocks.class)
	TransactionLockCheck distributedLockTransactionCheck(JdbcTransactionLocks locks,
			ObjectProvider<LockDefinitionValidator> definitions) {
		return new TransactionLockCheck(locks, definitions);
	}

	@Bean
	LockAssumptions.Source distributedLockTransactionAssumptions(ObjectProvider<JdbcTransactionLocks> locks) {
		Assumption assumption = Assumption
			.unchecked("one-transaction", "Every write that matters is part of the transaction that holds the lock")
			.withRisk("two callers write at once",
					"Use one transaction manager, and no other resource, under the lock");
		return new LockAssumptions.Source("transaction",
				(mode) -> (mode == LockMode.CORRECTNESS) ? Stream
					.concat(Stream.of(assumption), locks.stream().flatMap((each) -> each.assumptions().stream()))
					.toList() : List.of());
	}

}
