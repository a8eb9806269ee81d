package org.lockspring.autoconfigure.internal.jdbc;

import java.lang.reflect.Method;
import java.util.Collections;

import org.jspecify.annotations.Nullable;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnBackend;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnSwitch;
import org.lockspring.autoconfigure.internal.condition.LockBackendType;
import org.lockspring.autoconfigure.internal.condition.OnGuardedDataSource;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.core.internal.hook.LocalTransactions;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.transaction.JdbcTransactionLocks;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Begins the transactions of the backend 'transaction' with {@code lock.enabled=false},
 * so that a method that fails is rolled back as in production.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(JdbcTemplate.class)
@ConditionalOnSwitch(name = "lock.enabled", havingValue = false)
@ConditionalOnBackend(LockBackendType.TRANSACTION)
@Conditional(OnGuardedDataSource.class)
public class LocalTransactionConfiguration implements AopInfrastructureBean {

	@Bean
	WithoutRows distributedLockLocalTransactions(LockProperties properties, BeanFactory beanFactory,
			Reporter reporter) {
		return new WithoutRows(new JdbcTransactionLocks(properties.fencing().jdbc().resolve(beanFactory), beanFactory,
				properties.jdbc().retention(), reporter));
	}

	/** Locks no row, and therefore needs no table. */
	record WithoutRows(
			JdbcTransactionLocks backend) implements LocalTransactions, AutoCloseable, AopInfrastructureBean {

		@Override
		public <T extends @Nullable Object> T run(@Nullable Method method, @Nullable Class<?> type, Section<T> section)
				throws Throwable {
			return this.backend.execute(
					(method != null && type != null) ? new TransactionLocks.Call(method, type) : null,
					Collections.emptySortedMap(), (tokens) -> section.run());
		}

		@Override
		public void close() {
			this.backend.close();
		}

	}

}
