package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.section.LeaseHandle;
import org.lockspring.core.internal.section.TriedCallback;
import org.lockspring.core.internal.section.UnlimitedWaits;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Provides distributed locks as {@link Lock java.util.concurrent.locks.Lock}. The starter
 * declares a {@code LockRegistry} bean, so inject it instead of calling the constructor.
 * This class is thread-safe, and keeps nothing for a key that no thread holds.
 *
 * <pre>
 * Lock lock = this.registry.obtain("order:" + id);
 * if (!lock.tryLock(5, TimeUnit.SECONDS)) {
 *     throw new IllegalStateException("Order " + id + " is busy");
 * }
 * try {
 *     this.labels.print(id);
 * }
 * finally {
 *     lock.unlock();
 * }
 * </pre>
 *
 * {@code lock()} waits without a limit, and {@code tryLock()} does not wait. The bean's
 * locks have the mode {@link LockMode#EFFICIENCY} and a ttl of 30 seconds
 * ({@code lock.ttl}). They are renewed until {@code unlock()}, or until their thread has
 * died. To change these defaults for one lock, use {@link #obtain(LockRequest)}.
 * <p>
 * Always call {@code unlock()} after a successful {@code lock()} or {@code tryLock()},
 * even if the lock was lost. Until then, the lost lock stays bound to the thread, and in
 * {@code CORRECTNESS} every transaction of that thread is rolled back. If the lock was
 * acquired inside an open transaction, other callers get it only after that transaction
 * has ended. While the transaction keeps such a lock, {@code lock()} waits for another
 * one only for its ttl, and then throws a {@link LockNotAcquiredException}, because two
 * transactions could otherwise wait for each other forever.
 * <p>
 * A lock can be lost while it is held, and a {@code Lock} cannot report that before
 * {@code unlock()}. In new code, prefer {@link LockTemplate}.
 * <p>
 * A lock belongs to the thread that acquired it, and is reentrant. Conditions are not
 * supported. Locking again restarts {@code lock.renewal.max-hold}, if that is set. If the
 * lock was lost meanwhile, locking again acquires a new lease in {@code EFFICIENCY}. In
 * {@link LockMode#CORRECTNESS}, locking again then throws a
 * {@link org.lockspring.LockLostException}, because the data that the thread has read may
 * be outdated.
 *
 * @since 0.1.0
 */
public class LockRegistry implements AopInfrastructureBean {

	private final LockOperations operations;

	private final LockMode mode;

	// Not static: two registries must not see each other's leases
	@SuppressWarnings("ThreadLocalUsage")
	private final ThreadLocal<ThreadHolds> threads = ThreadLocal
		.withInitial(() -> new ThreadHolds(new HashMap<>(), new HashMap<>()));

	/**
	 * Create a registry.
	 * @param operations acquires the locks
	 * @param mode the mode of the locks from {@link #obtain(Object) obtain(key)}
	 */
	public LockRegistry(LockOperations operations, LockMode mode) {
		this.operations = operations;
		this.mode = mode;
	}

	/**
	 * Return the lock of a key, without acquiring it. Two locks of equal keys are the
	 * same lock.
	 * @param key the key: the name of an enum constant, and the {@code toString()} of
	 * anything else
	 * @return the lock; its methods throw {@link org.lockspring.LockUnavailableException}
	 * if the store does not answer, and {@code unlock()} throws
	 * {@link org.lockspring.LockOutcomeUnknownException} if a lock of
	 * {@link LockMode#CORRECTNESS} was lost
	 * @throws org.lockspring.LockKeyException if the key is blank, or if its text differs
	 * between calls or processes, as that of an array, a set or a {@link java.util.Date}
	 */
	public Lock obtain(Object key) {
		return obtain(request(key).withMode(this.mode));
	}

	/**
	 * Return the lock of a request, with the mode, the ttl and the renewal of the
	 * request. The request's wait time has no effect: pass a wait time to
	 * {@link Lock#tryLock(long, TimeUnit)} instead.
	 * @param request the request
	 * @return the lock. Two locks of one registry are equal if their keys and
	 * {@code shared} flags match
	 */
	public Lock obtain(LockRequest request) {
		return new LeaseLock(this, request);
	}

	/**
	 * Return the read and the write lock of a key. The write lock is the one of
	 * {@link #obtain(Object)}. The read lock is {@linkplain LockRequest#withShared
	 * shared}, and always in {@link LockMode#EFFICIENCY}.
	 * <p>
	 * A thread that holds the write lock may take the read lock, and excludes all other
	 * callers until it has unlocked both. If a thread holds only the read lock, locking
	 * the write lock throws an {@link org.lockspring.InvalidLockDefinitionException}.
	 * @param key the key, as for {@link #obtain(Object)}
	 * @return the pair of locks
	 */
	public ReadWriteLock obtainReadWrite(Object key) {
		return new LockPair(obtain(request(key).withShared(true)), obtain(key));
	}

	/**
	 * Ask the store to keep a lock for another time from now.
	 * @param key the key, as for {@link #obtain(Object)}
	 * @param ttl the new time to live, 10 ms to 365 days
	 * @throws IllegalMonitorStateException if the current thread does not hold the lock
	 * @throws org.lockspring.LockLostException if the lock was lost
	 * @throws org.lockspring.LockUnavailableException if the store did not answer; the
	 * lock then ends at the same time as before
	 */
	public void renew(Object key, Duration ttl) {
		LockRequest request = request(key);
		List<Hold> own = holds(request.withShared(!this.threads.get().held().containsKey(Side.of(request))));
		own.get(own.size() - 1).lease.extend(ttl);
	}

	private static LockRequest request(Object key) {
		return LockRequest.of(LockRequest.keyOf(key, "The key of a lock"));
	}

	/** Return how the current thread holds a lock, oldest first. */
	private List<Hold> holds(LockRequest request) {
		List<Hold> own = this.threads.get().held().get(Side.of(request));
		if (own == null) {
			throw new IllegalMonitorStateException(
					"The lock " + request.description() + " is not held by thread " + Thread.currentThread().getName());
		}
		return own;
	}

	/**
	 * End the lost holds of a thread that has found their lock busy. Spring Integration's
	 * leader never unlocks them, so its next lease would outlast its last unlock, and be
	 * renewed for ever.
	 */
	private void giveUp(Side side) {
		List<Hold> own = this.threads.get().held().getOrDefault(side, List.of());
		if (!own.isEmpty()
				&& own.stream().allMatch((hold) -> hold.lease.mode() == LockMode.EFFICIENCY && !hold.lease.isValid())) {
			this.threads.get().held().remove(side);
			this.threads.get().givenUp().merge(side, own.size(), Integer::sum);
			own.forEach(Hold::end);
		}
	}

	/** Return whether an unlock belongs to a hold that was given up. */
	private boolean settles(Side side) {
		if (this.threads.get().held().containsKey(side) || !this.threads.get().givenUp().containsKey(side)) {
			return false;
		}
		this.threads.get().givenUp().computeIfPresent(side, (key, count) -> (count > 1) ? count - 1 : null);
		return true;
	}

	/**
	 * The holds of one thread.
	 *
	 * @param givenUp how many unlocks it may still call for holds that were given up
	 */
	private record ThreadHolds(Map<Side, List<Hold>> held, Map<Side, Integer> givenUp) {
	}

	private record LockPair(Lock readLock, Lock writeLock) implements ReadWriteLock {
	}

	/** A thread holds and unlocks the read and the write lock of a key separately. */
	private record Side(String key, boolean shared) {

		static Side of(LockRequest request) {
			return new Side(request.key(), request.shared());
		}

	}

	private record LeaseLock(LockRegistry registry, LockRequest request) implements Lock {

		@Override
		public void lock() {
			boolean interrupted = false;
			try {
				while (true) {
					try {
						lockInterruptibly();
						return;
					}
					catch (InterruptedException ex) {
						interrupted = true;
					}
				}
			}
			finally {
				if (interrupted) {
					Thread.currentThread().interrupt();
				}
			}
		}

		@Override
		public void lockInterruptibly() throws InterruptedException {
			boolean locked = false;
			while (!locked) {
				locked = interruptibly(this::acquireWithoutLimit);
			}
		}

		private boolean acquireWithoutLimit() {
			try {
				return hold(Optional
					.of(this.registry.operations.acquire(this.request.withWaitTime(UnlimitedWaits.WAIT_TIME))));
			}
			catch (UnlimitedWaits.KeptLockException ex) {
				throw ex;
			}
			catch (LockNotAcquiredException ex) {
				TriedCallback.requireBusy(ex);
				return hold(Optional.empty());
			}
		}

		@Override
		public boolean tryLock() {
			return acquire(Duration.ZERO);
		}

		@Override
		public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
			long nanos = Math.min(Math.max(0, unit.toNanos(time)), UnlimitedWaits.WAIT_TIME.toNanos());
			return interruptibly(() -> acquire(Duration.ofNanos(nanos)));
		}

		private static boolean interruptibly(BooleanSupplier acquisition) throws InterruptedException {
			if (Thread.interrupted()) {
				throw new InterruptedException();
			}
			try {
				return acquisition.getAsBoolean();
			}
			catch (LockNotAcquiredException ex) {
				if (!Thread.interrupted()) {
					throw ex;
				}
				throw (InterruptedException) new InterruptedException(ex.getMessage()).initCause(ex);
			}
		}

		private boolean acquire(Duration waitTime) {
			return hold(this.registry.operations.tryAcquire(this.request.withWaitTime(waitTime)));
		}

		private boolean hold(Optional<LockLease> lease) {
			lease.ifPresent((acquired) -> this.registry.threads.get()
				.held()
				.computeIfAbsent(Side.of(this.request), (key) -> new ArrayList<>(1))
				.add(Hold.begin(acquired)));
			if (lease.isEmpty()) {
				this.registry.giveUp(Side.of(this.request));
			}
			return lease.isPresent();
		}

		@Override
		public void unlock() {
			if (this.registry.settles(Side.of(this.request))) {
				return;
			}
			List<Hold> own = this.registry.holds(this.request);
			// Holds of a lost lease end first: the others have acquired the lock again
			Hold ended = own.remove(own.get(0).lease.isValid() ? own.size() - 1 : 0);
			if (own.isEmpty()) {
				this.registry.threads.get().held().remove(Side.of(this.request));
			}
			ended.end();
		}

		@Override
		public Condition newCondition() {
			throw new UnsupportedOperationException("A distributed lock has no conditions");
		}

		/** Locks of one key are the same lock, also if their requests differ. */
		@Override
		public boolean equals(@Nullable Object other) {
			return other instanceof LeaseLock lock && lock.registry.equals(this.registry)
					&& Side.of(lock.request).equals(Side.of(this.request));
		}

		@Override
		public int hashCode() {
			return this.request.key().hashCode();
		}

		@Override
		public String toString() {
			return "Lock " + this.request.description();
		}

	}

	/**
	 * One of the holds of a thread.
	 *
	 * @param scope lets the thread enter the lock again
	 */
	private record Hold(LockLease lease, CurrentLock.Scope scope) {

		static Hold begin(LockLease lease) {
			countUnlocks(lease, 1);
			return new Hold(lease, CurrentLock.bind(lease));
		}

		void end() {
			countUnlocks(this.lease, -1);
			this.scope.close();
			this.lease.release();
		}

		private static void countUnlocks(LockLease lease, int change) {
			if (lease instanceof LeaseHandle handle) {
				handle.lease().countUnlocks(change);
			}
		}

	}

}
