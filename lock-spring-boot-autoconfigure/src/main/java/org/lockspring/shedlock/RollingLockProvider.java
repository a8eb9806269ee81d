package org.lockspring.shedlock;

import java.time.Duration;
import java.util.Optional;

import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.lockspring.CurrentLock;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.core.LockOperations;
import org.lockspring.core.internal.hook.LockAdapter;
import org.lockspring.shedlock.ShedLockProvider.LeaseLock;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Acquires each lock from two providers, for a rolling deployment. A provider of ShedLock
 * acquires the former lock itself, so nothing here depends on the format of its entries.
 *
 * @param current the provider that remains
 * @param former the provider of the instances that will be replaced
 */
record RollingLockProvider(ShedLockProvider current,
		LockProvider former) implements ExtensibleLockProvider, LockAdapter, AopInfrastructureBean {

	@Override
	public boolean acquiresFrom(LockOperations operations, LockMode mode) {
		return this.current.acquiresFrom(operations, mode);
	}

	@Override
	public Optional<SimpleLock> lock(LockConfiguration configuration) {
		if (CurrentLock.isHeld(configuration.getName())) {
			// The former provider may wrap another bean that acquires both locks too
			return this.former.lock(configuration);
		}
		// A KeepAliveLockProvider holds the former lock for as long as the method runs
		return this.current.lock(configuration, this.former instanceof KeepAliveLockProvider)
			.flatMap((lock) -> lockFormer(configuration, lock));
	}

	private Optional<SimpleLock> lockFormer(LockConfiguration configuration, LeaseLock lock) {
		Optional<SimpleLock> other = Optional.empty();
		try {
			other = this.former.lock(configuration);
			return other.map((formerLock) -> new TwoLocks(configuration, lock.mode(), lock, formerLock));
		}
		finally {
			if (other.isEmpty()) {
				lock.withdraw();
			}
		}
	}

	private static final class TwoLocks extends FencedLock {

		private volatile SimpleLock current;

		private volatile SimpleLock former;

		TwoLocks(LockConfiguration configuration, LockMode mode, SimpleLock current, SimpleLock former) {
			super(configuration, mode);
			this.current = current;
			this.former = former;
		}

		@Override
		protected void doUnlock() {
			try {
				this.former.unlock();
			}
			finally {
				this.current.unlock();
			}
		}

		@Override
		protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
			Duration atMost = extended.getLockAtMostFor();
			Duration atLeast = extended.getLockAtLeastFor();
			Optional<SimpleLock> other = this.former.extend(atMost, atLeast);
			Optional<SimpleLock> lock = this.current.extend(atMost, atLeast);
			if (lock.isPresent() && other.isPresent()) {
				return Optional.of(new TwoLocks(extended, mode(), lock.get(), other.get()));
			}
			if (staysOpen()) {
				this.current = lock.orElse(this.current);
				this.former = other.orElse(() -> {
				});
				throw new LockLostException("One of the two locks could not be extended");
			}
			lock.ifPresent(SimpleLock::unlock);
			other.ifPresent(SimpleLock::unlock);
			return Optional.empty();
		}

	}

}
