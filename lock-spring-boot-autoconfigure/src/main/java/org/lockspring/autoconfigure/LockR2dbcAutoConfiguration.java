package org.lockspring.autoconfigure;

import io.r2dbc.spi.ConnectionFactory;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnLocksEnabled;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnSwitch;
import org.lockspring.autoconfigure.internal.jdbc.LockTablesConfiguration;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.r2dbc.FencedR2dbcTransactionManager;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.r2dbc.internal.R2dbcLeaseParticipant;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.util.ClassUtils;

/**
 * {@link org.springframework.boot.autoconfigure.EnableAutoConfiguration
 * Auto-configuration} that fences reactive transactions. It replaces the transaction
 * manager that Spring Boot would configure, and that of the application if it is an
 * ordinary one.
 *
 * @since 0.1.0
 */
@AutoConfiguration(
		afterName = { "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration",
				"org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration" },
		beforeName = { "org.springframework.boot.r2dbc.autoconfigure.R2dbcTransactionManagerAutoConfiguration",
				"org.springframework.boot.autoconfigure.r2dbc.R2dbcTransactionManagerAutoConfiguration" },
		before = LockAutoConfiguration.class)
@ConditionalOnClass({ ConnectionFactory.class, R2dbcTransactionManager.class })
@EnableConfigurationProperties({ LockProperties.class, LockR2dbcAutoConfiguration.GuardProperties.class })
@Import(ReporterConfiguration.class)
public final class LockR2dbcAutoConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean
	R2dbcLeaseParticipant distributedLockR2dbcLeaseParticipant(LockProperties properties,
			ListableBeanFactory beanFactory, Reporter reporter) {
		boolean jdbcGuard = beanFactory.containsBean("distributedLockSenderOnlyGuard")
				|| (ClassUtils.isPresent("org.springframework.jdbc.core.JdbcTemplate", getClass().getClassLoader())
						&& beanFactory.getBeanNamesForType(JdbcFencingGuard.class, false, false).length > 0);
		return new R2dbcLeaseParticipant(properties.fencing().claimOnAcquire(), jdbcGuard, reporter);
	}

	@Bean
	@ConditionalOnLocksEnabled
	@ConditionalOnSwitch(name = "lock.fencing.r2dbc.enabled", matchIfMissing = true)
	R2dbcStartCheck distributedLockReactiveTransactionCheck(ListableBeanFactory beanFactory, Environment environment,
			Reporter reporter) {
		return new R2dbcStartCheck(beanFactory, environment, reporter);
	}

	/**
	 * Settings of the guard for R2DBC.
	 *
	 * @param enabled Whether to fence the transactions of the ConnectionFactory. Turn it
	 * off if no lock protects data in that database.
	 */
	@ConfigurationProperties("lock.fencing.r2dbc")
	record GuardProperties(@DefaultValue("true") boolean enabled) implements AopInfrastructureBean {
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnSingleCandidate(ConnectionFactory.class)
	@ConditionalOnLocksEnabled
	@ConditionalOnSwitch(name = "lock.fencing.r2dbc.enabled", matchIfMissing = true)
	@Import({ TransactionManagerReplacement.class, LockTablesConfiguration.class })
	static class Guarded implements AopInfrastructureBean {

		@Bean
		@ConditionalOnMissingBean
		R2dbcFencingGuard distributedLockR2dbcFencingGuard(ConnectionFactory connectionFactory, LockTables tables,
				LockProperties properties, LockBackends backends) {
			LockBackend origin = backends.correctness();
			return new R2dbcFencingGuard(connectionFactory, tables, (origin != null) ? origin.name() : "none",
					properties.fencing().claimTimeout(), properties.fencing().jdbc().retention());
		}

		// The second name is that of Spring Boot's transaction manager
		@Bean({ "distributedLockR2dbcTransactionManager", "connectionFactoryTransactionManager" })
		@ConditionalOnMissingBean(ReactiveTransactionManager.class)
		FencedR2dbcTransactionManager distributedLockR2dbcTransactionManager(ConnectionFactory connectionFactory,
				R2dbcFencingGuard guard) {
			return new FencedR2dbcTransactionManager(connectionFactory, guard);
		}

	}

	/**
	 * Replaces an ordinary transaction manager of the guarded database. A subclass may do
	 * more, which would be lost.
	 */
	record TransactionManagerReplacement(ObjectProvider<ConnectionFactory> guarded,
			ObjectProvider<R2dbcFencingGuard> guard) implements BeanPostProcessor, AopInfrastructureBean {

		@Override
		public Object postProcessAfterInitialization(Object bean, String beanName) {
			return (bean.getClass() == R2dbcTransactionManager.class
					&& this.guarded.getObject().equals(((R2dbcTransactionManager) bean).getConnectionFactory()))
							? FencedR2dbcTransactionManager.inPlaceOf((R2dbcTransactionManager) bean,
									this.guard.getObject())
							: bean;
		}

	}

}
