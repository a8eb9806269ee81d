package org.lockspring.shedlock;

import java.time.Duration;
import java.util.Optional;

import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockOperations;
import org.lockspring.core.internal.hook.LockAdapter;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Lets ShedLock use the locks of this library, so that methods keep their
 * {@code @SchedulerLock}. The name of a ShedLock is the key of the lock, which
 * {@code @DistributedLock} can use too.
 * <p>
 * A lock is not renewed. It ends after {@code lockAtMostFor}, also if the process ends
 * before. While a method runs, {@link org.lockspring.CurrentLock} returns its lease, and
 * its transactions are fenced in {@link LockMode#CORRECTNESS}. That also holds after
 * {@code LockExtender} or a {@code KeepAliveLockProvider} has failed to extend the lock.
 * If a direct call of {@code SimpleLock.extend} returns no lock, the lease is closed.
 *
 * @since 0.1.0
 */
public class ShedLockProvider implements ExtensibleLockProvider, LockAdapter, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(ShedLockProvider.class);

	private final LockOperations operations;

	private final LockMode mode;

	/**
	 * Create a provider.
	 * @param operations acquires the locks
	 * @param mode the damage that a duplicate run does
	 */
	public ShedLockProvider(LockOperations operations, LockMode mode) {
		this.operations = operations;
		this.mode = mode;
	}

	/**
	 * Return whether the locks come from a template, for the checks at startup.
	 * @param operations the template
	 * @param mode the mode of the locks
	 * @return whether both are those of the constructor
	 */
	@Override
	public boolean acquiresFrom(LockOperations operations, LockMode mode) {
		return this.operations.equals(operations) && this.mode == mode;
	}

	/**
	 * Acquire a lock, unless it is busy.
	 * @param configuration the name and the durations of the lock; {@code lockAtMostFor}
	 * is 10 ms to 365 days
	 * @return the lock; empty if it is busy
	 * @throws org.lockspring.LockUnavailableException if the store did not answer or
	 * refused the request
	 */
	@Override
	public Optional<SimpleLock> lock(LockConfiguration configuration) {
		return lock(configuration, false).map(SimpleLock.class::cast);
	}

	/**
	 * Acquire a lock, unless it is busy.
	 * @param renewed whether the lock is renewed until it is released
	 */
	Optional<LeaseLock> lock(LockConfiguration configuration, boolean renewed) {
		LockRequest request = LockRequest.of(configuration.getName())
			.withMode(this.mode)
			.withTtl(configuration.getLockAtMostFor())
			.withMinHold(configuration.getLockAtLeastFor())
			.withWaitTime(Duration.ZERO)
			.withAutoRenew(renewed)
			.withMaxHold(LockRequest.NO_MAX_HOLD);
		return this.operations.tryAcquire(request).map((lease) -> new LeaseLock(configuration, lease));
	}

	/**
	 * Return a provider that acquires each lock here and from another provider. During a
	 * rolling deployment, it excludes instances that use only one of the two.
	 * @param former the provider of the instances that will be replaced
	 * @return a provider, whose locks can be extended if those of the former one can
	 */
	public ExtensibleLockProvider alongside(LockProvider former) {
		return new RollingLockProvider(this, former);
	}

	static final class LeaseLock extends FencedLock {

		private final LockLease lease;

		LeaseLock(LockConfiguration configuration, LockLease lease) {
			super(configuration, lease.mode());
			this.lease = lease;
		}

		@Override
		protected void doUnlock() {
			this.lease.close();
		}

		/**
		 * Release the lock without {@code lockAtLeastFor}: no method has run under it.
		 */
		void withdraw() {
			try {
				this.lease.extend(this.lockConfiguration.getLockAtMostFor(), Duration.ZERO);
			}
			catch (LockException ex) {
				logger.debug("The minimum hold time of a ShedLock lock could not be reset "
						+ "in the store. The lock is released anyway", ex);
			}
			this.lease.close();
		}

		@Override
		protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
			try {
				this.lease.extend(extended.getLockAtMostFor(), extended.getLockAtLeastFor());
				return Optional.of(new LeaseLock(extended, this.lease));
			}
			catch (LockLostException ex) {
				if (staysOpen()) {
					throw ex;
				}
				this.lease.close();
				return Optional.empty();
			}
		}

	}

}
