package org.lockspring.autoconfigure.internal.test;

import java.util.Set;

import javax.sql.DataSource;

import org.lockspring.core.LockSettings;
import org.lockspring.memory.LockFaults;
import org.lockspring.once.LockRuns;
import org.lockspring.once.internal.MemoryRunStore;
import org.lockspring.once.internal.OnceRuns;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures the beans that only a test with {@code @AutoConfigureLocks} has. */
@AutoConfiguration(beforeName = "org.lockspring.autoconfigure.LockAutoConfiguration",
		afterName = { "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
				"org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration" })
public final class LockTestAutoConfiguration implements AopInfrastructureBean {

	@Bean
	ResetLocksListener.Locks distributedLockTestLocks(ObjectProvider<LockFaults> faults,
			ObjectProvider<MemoryRunStore> runs) {
		return new ResetLocksListener.Locks(faults, runs);
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnMissingBean(DataSource.class)
	static class WithoutDatabase implements AopInfrastructureBean {

		@Bean
		MemoryRunStore distributedLockMemoryRunStore() {
			return new MemoryRunStore();
		}

		@Bean
		@ConditionalOnMissingBean
		LockRuns distributedLockMemoryRuns(MemoryRunStore store, LockSettings settings) {
			return new LockRuns(store::latest, settings);
		}

		@Bean
		OnceRuns distributedLockMemoryOnceRuns(MemoryRunStore store, LockSettings settings) {
			return new OnceRuns(store, null, settings, Set.of());
		}

	}

}
