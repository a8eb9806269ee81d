package org.lockspring.core;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;

import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockKeyException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

class LockRegistryTests {

	private final LockstepTime time = new LockstepTime();

	private final MemoryLockBackend store = this.time.store();

	private final LockTemplate template = this.time.template(this.store, LongTtl.settings("app"));

	private final LockRegistry registry = new LockRegistry(this.template, LockMode.EFFICIENCY);

	@Test
	void locksOfEqualKeysAreTheSameLock() {
		this.registry.obtain("k").lock();
		assertThat(CurrentLock.isHeld("k")).isTrue();
		assertThat(elsewhere(() -> this.registry.obtain("k").tryLock())).isFalse();
		this.registry.obtain("k").unlock();
		assertThat(elsewhere(() -> this.registry.obtain("k").tryLock())).isTrue();
		assertThat(this.registry.obtain("k")).isEqualTo(this.registry.obtain("k"))
			.hasSameHashCodeAs(this.registry.obtain("k"))
			.isEqualTo(this.registry.obtain(LockRequest.of("k").withAutoRenew(false)))
			.isNotEqualTo(this.registry.obtain("other"))
			.isNotEqualTo(new LockRegistry(this.template, LockMode.EFFICIENCY).obtain("k"));
	}

	@Test
	void requestChoosesTtlAndMode() {
		Lock lock = this.registry
			.obtain(LockRequest.of("k").withMode(LockMode.CORRECTNESS).withTtl(Duration.ofMinutes(5)));
		lock.lock();
		assertThat(CurrentLock.fencingToken("k")).isNotNull();
		assertThat(CurrentLock.lease("k").remaining()).isGreaterThan(Duration.ofMinutes(4));
		this.registry.obtain("k").unlock();
		assertThat(CurrentLock.leases()).isEmpty();
	}

	@Test
	void unlockTellsOfALossThatOnlyTheStoreKnows() {
		Lock lock = new LockRegistry(this.template, LockMode.CORRECTNESS).obtain("k");
		lock.lock();
		this.store.reset();
		assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(lock::unlock);
		assertThat(CurrentLock.leases()).isEmpty();
	}

	@Test
	void isReentrant() {
		Lock lock = this.registry.obtain("k");
		lock.lock();
		assertThat(lock.tryLock()).isTrue();
		lock.unlock();
		assertThat(elsewhere(lock::tryLock)).isFalse();
		lock.unlock();
		assertThat(elsewhere(lock::tryLock)).isTrue();
	}

	@Test
	void allHoldsShareTheNewestEntryIfTheLockWasLost() {
		Lock lock = this.registry.obtain("k");
		lock.lock();
		((ManagedLease) CurrentLock.lease("k")).lose(new IllegalStateException("the store forgot"));
		this.store.reset();
		assertThat(lock.tryLock()).isTrue();
		lock.unlock();
		assertThat(CurrentLock.isHeld("k")).isTrue();
		assertThat(elsewhere(lock::tryLock)).isFalse();
		lock.unlock();
		assertThat(CurrentLock.leases()).isEmpty();
		assertThat(elsewhere(lock::tryLock)).isTrue();
	}

	@Test
	void lockingAgainRestartsTheLongestHold() {
		Duration ttl = Duration.ofMillis(3600);
		Lock lock = this.registry.obtain(LockRequest.of("leader").withTtl(ttl).withMaxHold(Duration.ofMillis(500)));
		lock.lock();
		LockLease lease = CurrentLock.lease("leader");
		Duration validity = lease.remaining();
		while (this.time.now() < 3 * ttl.toNanos()) {
			this.time.advance(Duration.ofMillis(400));
			assertThat(lock.tryLock()).isTrue();
			lock.unlock();
			assertThat(lease.isValid()).isTrue();
		}
		this.time.expectAfter(validity, () -> !lease.isValid());
		lock.unlock();
	}

	@Test
	void unlockByAnotherThreadOrWithoutLockIsRefused() {
		Lock lock = this.registry.obtain("k");
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock::unlock)
			.withMessageContaining("'k'");
		lock.lock();
		assertThat(elsewhere(() -> {
			assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock::unlock);
			return true;
		})).isTrue();
		assertThat(CurrentLock.isHeld("k")).isTrue();
		lock.unlock();
	}

	@Test
	void unlockDoesNotEndALeaseThatTheRegistryDidNotTake() {
		this.template.execute("k", (lease) -> {
			Lock lock = this.registry.obtain("k");
			lock.lock();
			lock.unlock();
			assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock::unlock);
			assertThat(lease.isValid()).isTrue();
			return null;
		});
	}

	@Test
	void tryLockWithTimeGivesUp() throws InterruptedException {
		Lock lock = this.registry.obtain("k");
		assertThat(elsewhere(lock::tryLock)).isTrue();
		Future<Boolean> locked = this.time.start(() -> lock.tryLock(50, TimeUnit.MILLISECONDS));
		this.time.expectAfter(Duration.ofMillis(50), locked::isDone);
		assertThat(locked).succeedsWithin(Duration.ZERO).isEqualTo(false);
		assertThat(lock.tryLock(-1, TimeUnit.SECONDS)).isFalse();
	}

	@Test
	void lockInterruptiblyIsInterrupted() throws InterruptedException {
		Lock lock = this.registry.obtain("k");
		lock.lock();
		AtomicBoolean interrupted = new AtomicBoolean();
		Thread waiter = new Thread(() -> {
			try {
				lock.lockInterruptibly();
			}
			catch (InterruptedException ex) {
				interrupted.set(true);
			}
		});
		waiter.start();
		await().until(() -> waiter.getState() == Thread.State.WAITING);
		waiter.interrupt();
		waiter.join();
		assertThat(interrupted).isTrue();
		lock.unlock();
	}

	@Test
	void lockSurvivesAnInterruptAndRestoresTheFlag() throws InterruptedException {
		Lock lock = this.registry.obtain("k");
		lock.lock();
		AtomicBoolean flag = new AtomicBoolean();
		Thread waiter = new Thread(() -> {
			lock.lock();
			flag.set(Thread.currentThread().isInterrupted());
			lock.unlock();
		});
		waiter.start();
		await().until(() -> waiter.getState() == Thread.State.WAITING);
		waiter.interrupt();
		lock.unlock();
		waiter.join();
		assertThat(flag).isTrue();
	}

	@Test
	void unlockTellsThatALockOfCorrectnessWasLost() {
		Lock lock = new LockRegistry(this.template, LockMode.CORRECTNESS).obtain("k");
		lock.lock();
		((ManagedLease) CurrentLock.lease("k")).lose(new IllegalStateException("a guard said so"));
		assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(lock::unlock)
			.withMessageContaining("'k'");
	}

	@Test
	void blankKeyIsRefused() {
		assertThatExceptionOfType(LockKeyException.class).isThrownBy(() -> this.registry.obtain(" "));
	}

	/** Run on a thread of its own, which keeps the leases that are left on it. */
	private static boolean elsewhere(Callable<Boolean> action) {
		return CompletableFuture.supplyAsync(() -> {
			try {
				return action.call();
			}
			catch (Exception ex) {
				throw new IllegalStateException(ex);
			}
		}, (task) -> new Thread(task).start()).join();
	}

}
