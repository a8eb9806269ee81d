package org.lockspring.integration;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockOperations;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.internal.hook.LockAdapter;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * Lets the components of Spring Integration use the locks of this library: aggregators,
 * resequencers, {@code LockRequestHandlerAdvice}, {@code LockRegistryLeaderInitiator},
 * and others that accept a {@code LockRegistry}.
 * <p>
 * If Spring Integration is on the class path and the application declares none of its
 * registries, the auto-configuration provides this class as a bean. The locks of that
 * bean are in {@link LockMode#EFFICIENCY}, and have the ttl {@code lock.ttl}, 30 seconds
 * by default. For another mode or ttl, declare the bean yourself.
 * <p>
 * A lock is renewed until {@code unlock()}, without the limit
 * {@code lock.renewal.max-hold}: a leader may hold it for months. If the process ends, or
 * the thread ends without {@code unlock()}, the lock ends with its ttl.
 * {@link LockRegistry} describes what else these locks do.
 * <p>
 * This class requires Spring Boot 4. On Spring Boot 3, use
 * {@code org.lockspring.boot3.IntegrationLockRegistry}.
 *
 * @since 0.1.0
 */
public class IntegrationLockRegistry
		implements RenewableLockRegistry<DistributedLock>, LockAdapter, AopInfrastructureBean {

	private final LockOperations operations;

	private final LockRegistry locks;

	private final LockMode mode;

	private final Duration ttl;

	/**
	 * Create a registry.
	 * @param operations acquires the locks
	 * @param mode the damage that two simultaneous holders do
	 * @param ttl how long a crashed process blocks others, 10 ms to 365 days
	 */
	public IntegrationLockRegistry(LockOperations operations, LockMode mode, Duration ttl) {
		this.operations = operations;
		this.locks = new LockRegistry(operations, mode);
		this.mode = mode;
		this.ttl = ttl;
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
	 * Return the lock of a key.
	 * @param lockKey the key, as for {@link LockRegistry#obtain(Object)}
	 * @return the lock, which equals all others of the same key. Its methods with a ttl
	 * use that one instead of the registry's, unless the thread already holds the lock
	 * @throws org.lockspring.LockKeyException as {@link LockRegistry#obtain(Object)}
	 */
	@Override
	public DistributedLock obtain(Object lockKey) {
		return new KeyLock(this.locks,
				LockRequest.of(LockRequest.keyOf(lockKey, "The key of a lock"))
					.withMode(this.mode)
					.withTtl(this.ttl)
					.withMaxHold(LockRequest.NO_MAX_HOLD));
	}

	/**
	 * Renew a lock with the ttl of this registry. This is not necessary: locks are
	 * renewed automatically.
	 * @param lockKey the key
	 * @see #renewLock(Object, Duration)
	 */
	@Override
	public void renewLock(Object lockKey) {
		renewLock(lockKey, this.ttl);
	}

	/**
	 * Renew a lock, which from then on has another ttl.
	 * @param lockKey the key
	 * @param ttl the new time to live, 10 ms to 365 days
	 * @throws IllegalMonitorStateException if the current thread does not hold the lock
	 * @throws org.lockspring.LockLostException if the lock was lost
	 * @throws org.lockspring.LockUnavailableException if the store did not answer
	 */
	@Override
	public void renewLock(Object lockKey, Duration ttl) {
		this.locks.renew(lockKey, ttl);
	}

	private record KeyLock(LockRegistry locks, LockRequest request) implements DistributedLock {

		private Lock delegate() {
			return this.locks.obtain(this.request);
		}

		private Lock withTtl(Duration ttl) {
			return this.locks.obtain(this.request.withTtl(ttl));
		}

		@Override
		public void lock() {
			delegate().lock();
		}

		@Override
		public void lock(Duration ttl) {
			withTtl(ttl).lock();
		}

		@Override
		public void lockInterruptibly() throws InterruptedException {
			delegate().lockInterruptibly();
		}

		@Override
		public boolean tryLock() {
			return delegate().tryLock();
		}

		@Override
		public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
			return delegate().tryLock(time, unit);
		}

		@Override
		public boolean tryLock(Duration waitTime, Duration ttl) throws InterruptedException {
			return withTtl(ttl).tryLock(TimeUnit.NANOSECONDS.convert(waitTime), TimeUnit.NANOSECONDS);
		}

		@Override
		public void unlock() {
			delegate().unlock();
		}

		@Override
		public Condition newCondition() {
			return delegate().newCondition();
		}

		@Override
		public String toString() {
			return delegate().toString();
		}

	}

}
