package org.lockspring.autoconfigure;

import org.lockspring.autoconfigure.internal.condition.ConditionalOnSwitch;
import org.lockspring.core.LockBackends;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.memory.MemoryLockBackend;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * {@link org.springframework.boot.autoconfigure.EnableAutoConfiguration
 * Auto-configuration} for local development: {@code lock.enabled=false} keeps the locks
 * in the memory of this process, whatever store the other properties name.
 * <p>
 * Annotated methods still acquire their locks, because code in them can rely on
 * {@link org.lockspring.CurrentLock}, and threads of this process still exclude each
 * other.
 *
 * @since 0.1.0
 */
@AutoConfiguration(before = { LockAutoConfiguration.class, LockFencingAutoConfiguration.class })
@ConditionalOnSwitch(name = "lock.enabled", havingValue = false)
@Import(ReporterConfiguration.class)
public final class LocalLockAutoConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean
	MemoryLockBackend distributedLockLocalBackend() {
		return new MemoryLockBackend();
	}

	@Bean
	LockBackends distributedLockLocalBackends(MemoryLockBackend memory, Reporter reporter) {
		reporter.warn(Risk.LOCKS_DISABLED, "lock.enabled is false",
				"locks exist only in the memory of this process, and transactions are not fenced. Other instances "
						+ "can run the same code at the same time",
				"Use this only for local development");
		return new LockBackends(memory, memory);
	}

	@Bean
	AnyToken distributedLockLocalGuard() {
		return new AnyToken();
	}

	/** Takes the place of the guard in the database, which then needs no table. */
	record AnyToken() implements FencingGuard, AopInfrastructureBean {

		@Override
		public void claim(String resource, FencingToken token) {
		}

		@Override
		public boolean joinsCurrentTransaction() {
			return TransactionSynchronizationManager.isActualTransactionActive();
		}

	}

}
