package org.lockspring.shedlock;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

class ShedLockProviderTests {

	private static final Duration MINUTE = Duration.ofMinutes(1);

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockTemplate template = new LockTemplate(this.store, new LockSettings("app"));

	private final ShedLockProvider provider = new ShedLockProvider(this.template, LockMode.EFFICIENCY);

	/** Has the locks of old instances. */
	private final ShedLockProvider former = new ShedLockProvider(
			new LockTemplate(new MemoryLockBackend(), new LockSettings("former")), LockMode.EFFICIENCY);

	private final ExtensibleLockProvider both = this.provider.alongside(this.former);

	@AfterEach
	void leaveNothing() {
		assertThat(CurrentLock.leases()).isEmpty();
	}

	@Test
	void secondLockIsRefusedAlsoOnTheSameThread() {
		SimpleLock lock = lock(this.provider, MINUTE, Duration.ZERO).orElseThrow();
		assertThat(lock(this.provider, MINUTE, Duration.ZERO)).isEmpty();
		lock.unlock();
		lock(this.provider, MINUTE, Duration.ZERO).orElseThrow().unlock();
	}

	@Test
	void lockLastsForDaysWithoutRenewal() {
		SimpleLock lock = lock(this.provider, Duration.ofDays(30), Duration.ZERO).orElseThrow();
		assertThat(CurrentLock.lease("job").remaining()).isBetween(Duration.ofDays(29), Duration.ofDays(30));
		lock.unlock();
	}

	@Test
	void lockEndsAfterLockAtMostFor() {
		SimpleLock lock = lockWhenFree(Duration.ofMillis(100));
		SimpleLock next = lockWhenFree(MINUTE);
		lock.unlock();
		assertThat(isFree(this.provider)).isFalse();
		next.unlock();
	}

	@Test
	void lockIsKeptForLockAtLeastFor() {
		lock(this.provider, MINUTE, MINUTE).orElseThrow().unlock();
		assertThat(isFree(this.provider)).isFalse();
	}

	@Test
	void extensionChangesBothDurations() {
		SimpleLock lock = lock(this.provider, MINUTE, MINUTE).orElseThrow();
		SimpleLock extended = lock.extend(Duration.ofHours(1), Duration.ZERO).orElseThrow();
		assertThat(CurrentLock.lease("job").remaining()).isGreaterThan(Duration.ofMinutes(50));
		assertThatIllegalStateException().isThrownBy(lock::unlock);
		extended.unlock();
		assertThat(isFree(this.provider)).isTrue();
	}

	@Test
	void lostLockIsNotExtended() {
		SimpleLock lock = lock(this.provider, MINUTE, Duration.ZERO).orElseThrow();
		this.store.reset();
		assertThat(lock.extend(MINUTE, Duration.ZERO)).isEmpty();
	}

	@Test
	void lockCanHaveAFencingToken() {
		SimpleLock lock = lock(new ShedLockProvider(this.template, LockMode.CORRECTNESS), MINUTE, Duration.ZERO)
			.orElseThrow();
		assertThat(CurrentLock.fencingToken("job")).isNotNull();
		lock.unlock();
	}

	@Test
	void lockOfTwoProvidersExcludesBoth() {
		SimpleLock lock = lock(this.both, MINUTE, Duration.ZERO).orElseThrow();
		assertThat(isFree(this.provider)).isFalse();
		assertThat(isFree(this.former)).isFalse();
		SimpleLock extended = lock.extend(MINUTE, MINUTE).orElseThrow();
		extended.unlock();
		assertThat(isFree(this.provider)).isFalse();
		assertThat(isFree(this.former)).isFalse();
	}

	@Test
	void lockIsFreeAtOnceIfAnOldInstanceHoldsTheFormerOne() {
		SimpleLock old = CompletableFuture.supplyAsync(() -> lock(this.former, MINUTE, Duration.ZERO).orElseThrow())
			.join();
		assertThat(lock(this.both, MINUTE, MINUTE)).isEmpty();
		assertThat(isFree(this.provider)).isTrue();
		old.unlock();
	}

	@Test
	void lockIsFreeAtOnceIfTheFormerProviderFails() {
		LockProvider failing = (configuration) -> {
			throw new IllegalStateException("The database is down");
		};
		assertThatIllegalStateException().isThrownBy(() -> lock(this.provider.alongside(failing), MINUTE, MINUTE))
			.withMessage("The database is down");
		assertThat(isFree(this.provider)).isTrue();
	}

	@Test
	void beanThatWrapsAnotherOneLocksOnce() {
		// The application has replaced both beans
		ExtensibleLockProvider outer = this.provider.alongside(this.both::lock);
		lock(outer, MINUTE, Duration.ZERO).orElseThrow().unlock();
		assertThat(isFree(this.provider)).isTrue();
		assertThat(isFree(this.former)).isTrue();
	}

	@Test
	void lockIsRenewedIfTheFormerOneIsKeptAlive() {
		ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
		try {
			LockProvider keepAlive = new KeepAliveLockProvider(this.former, scheduler);
			SimpleLock lock = lock(this.provider.alongside(keepAlive), Duration.ofSeconds(30), Duration.ZERO)
				.orElseThrow();
			assertThat(CurrentLock.leases()).last()
				.extracting((lease) -> ((ManagedLease) lease).request().autoRenew())
				.isEqualTo(true);
			lock.unlock();
		}
		finally {
			scheduler.shutdownNow();
		}
	}

	private SimpleLock lockWhenFree(Duration atMost) {
		// If this thread stands still, the answer can come after a short lockAtMostFor
		return await().ignoreExceptionsInstanceOf(LockUnavailableException.class)
			.pollDelay(Duration.ZERO)
			.pollInSameThread()
			.until(() -> lock(this.provider, atMost, Duration.ZERO), Optional::isPresent)
			.orElseThrow();
	}

	private static Optional<SimpleLock> lock(LockProvider provider, Duration atMost, Duration atLeast) {
		return provider.lock(new LockConfiguration(Instant.now(), "job", atMost, atLeast));
	}

	private static boolean isFree(LockProvider provider) {
		Optional<SimpleLock> lock = lock(provider, MINUTE, Duration.ZERO);
		lock.ifPresent(SimpleLock::unlock);
		return lock.isPresent();
	}

}
