package org.lockspring.integration;

import java.time.Duration;

import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.CheckedThread;

import org.springframework.integration.support.locks.DistributedLock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class IntegrationLockRegistryTests {

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockTemplate template = new LockTemplate(this.store, new LockSettings("app"));

	private final IntegrationLockRegistry registry = new IntegrationLockRegistry(this.template, LockMode.EFFICIENCY,
			Duration.ofSeconds(20));

	@Test
	void locksOfOneKeyAreEqual() {
		assertThat(this.registry.obtain("k")).isEqualTo(this.registry.obtain("k"))
			.hasSameHashCodeAs(this.registry.obtain("k"))
			.isNotEqualTo(this.registry.obtain("other"))
			.hasToString("Lock 'k'");
	}

	@Test
	void lockHasTheTtlOfTheRegistryOrItsOwn() throws InterruptedException {
		DistributedLock lock = this.registry.obtain("k");
		lock.lock();
		assertThat(remainingSeconds("k")).isBetween(10L, 20L);
		lock.unlock();
		lock.lock(Duration.ofMinutes(5));
		assertThat(remainingSeconds("k")).isBetween(250L, 300L);
		lock.unlock();
		assertThat(lock.tryLock(Duration.ZERO, Duration.ofMinutes(5))).isTrue();
		assertThat(remainingSeconds("k")).isBetween(250L, 300L);
		lock.unlock();
		assertThat(CurrentLock.leases()).isEmpty();
	}

	@Test
	void renewalCanChangeTheTtl() {
		DistributedLock lock = this.registry.obtain("k");
		lock.lock();
		this.registry.renewLock("k", Duration.ofMinutes(5));
		assertThat(remainingSeconds("k")).isBetween(250L, 300L);
		this.registry.renewLock("k");
		assertThat(remainingSeconds("k")).isBetween(10L, 20L);
		lock.unlock();
	}

	@Test
	void onlyTheHolderRenewsALock() {
		DistributedLock lock = this.registry.obtain("k");
		lock.lock();
		CheckedThread other = new CheckedThread(() -> assertThatExceptionOfType(IllegalMonitorStateException.class)
			.isThrownBy(() -> this.registry.renewLock("k"))
			.withMessageContaining("'k'"));
		other.start();
		other.assertSucceeds();
		lock.unlock();
	}

	@Test
	void renewalReportsALoss() {
		DistributedLock lock = this.registry.obtain("k");
		lock.lock();
		this.store.reset();
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.registry.renewLock("k"));
		lock.unlock();
	}

	@Test
	void lockCanHaveAFencingToken() {
		DistributedLock lock = new IntegrationLockRegistry(this.template, LockMode.CORRECTNESS, Duration.ofSeconds(20))
			.obtain("k");
		lock.lock();
		assertThat(CurrentLock.fencingToken("k")).isNotNull();
		lock.unlock();
	}

	private static long remainingSeconds(String key) {
		return CurrentLock.lease(key).remaining().toSeconds();
	}

}
