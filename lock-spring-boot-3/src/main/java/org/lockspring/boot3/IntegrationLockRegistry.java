package org.lockspring.boot3;

import java.time.Duration;
import java.util.concurrent.locks.Lock;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockOperations;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.internal.hook.LockAdapter;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * Lets the components of Spring Integration 6 use the locks of this library. It behaves
 * as {@code org.lockspring.integration.IntegrationLockRegistry}, which replaces it on
 * Spring Boot 4, and the locks of the two exclude each other.
 * <p>
 * A lock is renewed until {@code unlock()}, without the limit
 * {@code lock.renewal.max-hold}. {@link LockRegistry} describes what else these locks do.
 *
 * @since 0.1.0
 */
public class IntegrationLockRegistry implements RenewableLockRegistry, LockAdapter, AopInfrastructureBean {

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
	 * @return the lock, which equals all others of the same key
	 * @throws org.lockspring.LockKeyException as {@link LockRegistry#obtain(Object)}
	 */
	@Override
	public Lock obtain(Object lockKey) {
		return this.locks.obtain(LockRequest.of(LockRequest.keyOf(lockKey, "The key of a lock"))
			.withMode(this.mode)
			.withTtl(this.ttl)
			.withMaxHold(LockRequest.NO_MAX_HOLD));
	}

	/**
	 * Renew a lock with the ttl of this registry. This is not necessary: locks are
	 * renewed automatically.
	 * @param lockKey the key
	 * @throws IllegalMonitorStateException if the current thread does not hold the lock
	 * @throws org.lockspring.LockLostException if the lock was lost
	 * @throws org.lockspring.LockUnavailableException if the store did not answer
	 */
	@Override
	public void renewLock(Object lockKey) {
		this.locks.renew(lockKey, this.ttl);
	}

}
