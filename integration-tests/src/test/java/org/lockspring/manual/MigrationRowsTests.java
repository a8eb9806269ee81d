package org.lockspring.manual;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;

import javax.sql.DataSource;

import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.MemoryLockFaultsAutoConfiguration;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.integration.IntegrationLockRegistry;
import org.lockspring.memory.LockFaults;
import org.lockspring.shedlock.ShedLockProvider;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * The code that the rows of docs/guide/migration.md lead to, when its lock is lost once.
 * Every test also checks that the thread and the key are usable afterwards.
 */
@Tag("extended")
@UsesServer("h2")
class MigrationRowsTests {

	private static final String KEY = "job";

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	private LockTemplate locks;

	private LockFaults faults;

	private JdbcTemplate jdbc;

	private TransactionTemplate transactions;

	@BeforeEach
	void start() {
		TestPropertyValues
			.of(LongTtl.PROPERTY, "lock.namespace=app", "lock.efficiency.backend=memory",
					"lock.correctness.backend=memory", "spring.lifecycle.timeout-per-shutdown-phase=1ms")
			.applyTo(this.context);
		this.context.register(Application.class, Jobs.class);
		this.context.refresh();
		this.locks = this.context.getBean(LockTemplate.class);
		this.faults = this.context.getBean(LockFaults.class);
		this.jdbc = new JdbcTemplate(this.context.getBean(DataSource.class));
		this.transactions = new TransactionTemplate(this.context.getBean(PlatformTransactionManager.class));
		this.jdbc.execute("CREATE TABLE work (id INT)");
	}

	@AfterEach
	void threadAndKeyAreUsable() {
		try (this.context) {
			assertThat(CurrentLock.leases()).isEmpty();
			assertThat(commits()).isTrue();
			assertThat(this.locks.tryExecute(KEY, LockLease::isValid)).contains(true);
		}
	}

	@ParameterizedTest
	@EnumSource
	void jobOfShedLockEndsNormallyAndOnlyCorrectnessRejectsItsTransaction(LockMode mode) {
		runJob(new ShedLockProvider(this.locks, mode), () -> {
			this.faults.lose(KEY);
			LockAssert.assertLocked();
			assertThat(commits()).isEqualTo(mode == LockMode.EFFICIENCY);
		});
	}

	/** ShedLock's own providers also fail when the executor unlocks such a lock. */
	@Test
	void lockExtenderReportsTheLoss() {
		// That failure would replace one of an assertion inside the job
		AtomicReference<Throwable> failure = new AtomicReference<>();
		assertThatIllegalStateException()
			.isThrownBy(() -> runJob(new ShedLockProvider(this.locks, LockMode.EFFICIENCY), () -> {
				this.faults.lose(KEY);
				failure.set(catchThrowable(() -> LockExtender.extendActiveLock(LongTtl.VALUE, Duration.ZERO)));
			}))
			.withMessageContaining("already been unlocked or extended");
		assertThat(failure.get()).isInstanceOf(LockExtender.LockCanNotBeExtendedException.class);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void jobStaysFencedIfLockExtenderFails(boolean rolling) {
		ShedLockProvider provider = new ShedLockProvider(this.locks, LockMode.CORRECTNESS);
		FormerLock former = new FormerLock(true, new AtomicInteger());
		runJob(rolling ? provider.alongside((job) -> Optional.of(former)) : provider, () -> {
			this.faults.lose(KEY);
			assertThatExceptionOfType(LockExtender.LockCanNotBeExtendedException.class)
				.isThrownBy(() -> LockExtender.extendActiveLock(LongTtl.VALUE, Duration.ZERO));
			assertThat(commits()).isFalse();
		});
		assertThat(former.unlocks()).hasValue(rolling ? 1 : 0);
	}

	@Test
	void jobKeepsItsLeaseIfOnlyTheFormerLockIsLost() {
		FormerLock former = new FormerLock(false, new AtomicInteger());
		runJob(new ShedLockProvider(this.locks, LockMode.CORRECTNESS).alongside((job) -> Optional.of(former)), () -> {
			assertThatExceptionOfType(LockExtender.LockCanNotBeExtendedException.class)
				.isThrownBy(() -> LockExtender.extendActiveLock(LongTtl.VALUE, Duration.ZERO));
			assertThat(CurrentLock.isHeld(KEY)).isTrue();
		});
		assertThat(former.unlocks()).hasValue(0);
	}

	@Test
	void jobStaysFencedIfKeepAliveFindsTheLoss() {
		CompletableFuture<Runnable> extension = new CompletableFuture<>();
		runJob(keepAlive(LockMode.CORRECTNESS, extension), () -> {
			this.faults.lose(KEY);
			CompletableFuture.runAsync(extension.join()).join();
			assertThat(commits()).isFalse();
		});
	}

	@Test
	void keepAliveThatFindsTheLossOnItsTimerLeavesNothingOnTheThreadOfTheJob() {
		CompletableFuture<Runnable> extension = new CompletableFuture<>();
		assertThatIllegalStateException().isThrownBy(() -> runJob(keepAlive(LockMode.EFFICIENCY, extension), () -> {
			this.faults.lose(KEY);
			CompletableFuture.runAsync(extension.join()).join();
		})).withMessageContaining("already been unlocked or extended");
	}

	@Test
	void directCallerOfAFailedExtensionNeedNotUnlock() {
		SimpleLock lock = new ShedLockProvider(this.locks, LockMode.CORRECTNESS)
			.lock(new LockConfiguration(Instant.now(), KEY, LongTtl.VALUE, Duration.ZERO))
			.orElseThrow();
		this.faults.lose(KEY);
		assertThat(lock.extend(LongTtl.VALUE, Duration.ZERO)).isEmpty();
	}

	@Test
	void holderThatFindsItsLostLockBusyMayStillUnlockEachHold() {
		Lock lock = new IntegrationLockRegistry(this.locks, LockMode.EFFICIENCY, LongTtl.VALUE).obtain(KEY);
		assertThat(lock.tryLock()).isTrue();
		assertThat(lock.tryLock()).isTrue();
		this.faults.lose(KEY);
		this.faults.makeBusy(KEY);
		assertThat(lock.tryLock()).isFalse();
		this.faults.reset();
		lock.unlock();
		lock.unlock();
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock::unlock);
	}

	@Test
	void jobStaysFencedIfTheExtensionOfItsLeaseFails() {
		runJob(new ShedLockProvider(this.locks, LockMode.CORRECTNESS), () -> {
			this.faults.lose(KEY);
			assertThatExceptionOfType(LockLostException.class)
				.isThrownBy(() -> CurrentLock.lease(KEY).extend(LongTtl.VALUE, Duration.ZERO));
			assertThat(commits()).isFalse();
		});
	}

	@Test
	void toolsOfShedLockDoNotKnowTheLockOfTheAnnotation() {
		assertThat(this.context.getBean(Jobs.class).run(() -> {
			assertThatIllegalStateException().isThrownBy(LockAssert::assertLocked);
			assertThatExceptionOfType(LockExtender.NoActiveLockException.class)
				.isThrownBy(() -> LockExtender.extendActiveLock(LongTtl.VALUE, Duration.ZERO));
			CurrentLock.lease(KEY).extend(LongTtl.VALUE, Duration.ZERO);
		})).isTrue();
	}

	@Test
	void lostLockIsNotKeptForItsMinHold() {
		assertThat(this.context.getBean(Jobs.class).run(() -> this.faults.lose(KEY))).isTrue();
		assertThat(this.locks.isLocked(KEY)).isFalse();
	}

	@ParameterizedTest
	@EnumSource
	void unlockFollowsAFailedRenewLock(LockMode mode) {
		IntegrationLockRegistry registry = new IntegrationLockRegistry(this.locks, mode, LongTtl.VALUE);
		Lock lock = registry.obtain(KEY);
		assertThat(lock.tryLock()).isTrue();
		this.faults.lose(KEY);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> registry.renewLock(KEY));
		assertUnlocksAfterALoss(lock, mode);
	}

	@ParameterizedTest
	@EnumSource
	void transactionAroundUnlockRollsBackAfterALoss(LockMode mode) {
		Lock lock = new IntegrationLockRegistry(this.locks, mode, LongTtl.VALUE).obtain(KEY);
		assertThat(commits(() -> {
			assertThat(lock.tryLock()).isTrue();
			lock.unlock();
			this.faults.lose(KEY);
		})).isFalse();
	}

	@ParameterizedTest
	@EnumSource
	void leaderThatWasElectedAgainFreesTheLockWhenItStops(LockMode mode) {
		AtomicInteger elections = new AtomicInteger();
		DefaultCandidate candidate = new DefaultCandidate("one", KEY) {

			@Override
			public void onGranted(Context leadership) {
				// On the leader's thread, so that no heartbeat comes between the faults
				if (elections.incrementAndGet() == 1) {
					MigrationRowsTests.this.faults.lose(KEY);
					MigrationRowsTests.this.faults.makeBusy(KEY);
				}
			}

			@Override
			public void onRevoked(Context leadership) {
				if (elections.get() == 1) {
					MigrationRowsTests.this.faults.reset();
				}
			}

		};
		LockRegistryLeaderInitiator leader = new LockRegistryLeaderInitiator(
				new IntegrationLockRegistry(this.locks, mode, LongTtl.VALUE), candidate);
		leader.setHeartBeatMillis(10);
		leader.setBusyWaitMillis(10);
		leader.start();
		try {
			await().until(() -> elections.get() == 2);
			assertThat(this.locks.isLocked(KEY)).isTrue();
		}
		finally {
			leader.destroy();
		}
		await().until(() -> !this.locks.isLocked(KEY));
	}

	/** With Redisson, {@code if (lock.isLocked()) lock.unlock()} leaves nothing. */
	@ParameterizedTest
	@EnumSource
	void lostLockNeedsItsUnlockAlthoughIsLockedIsFalse(LockMode mode) {
		Lock lock = new LockRegistry(this.locks, mode).obtain(KEY);
		assertThat(lock.tryLock()).isTrue();
		this.faults.lose(KEY);
		assertThat(this.locks.isLocked(KEY)).isFalse();
		assertThat(this.locks.findHolder(KEY)).isEmpty();
		assertThat(CurrentLock.leases()).isNotEmpty();
		assertThat(commits()).isEqualTo(mode == LockMode.EFFICIENCY);
		assertUnlocksAfterALoss(lock, mode);
	}

	@Test
	void lostPermitsAreReleasedByAnotherThread() {
		LockRequest request = LockRequest.of(KEY).withPermits(2);
		try (LockLease one = this.locks.acquireDetached(request); LockLease two = this.locks.acquireDetached(request)) {
			assertThat(this.locks.availablePermits(KEY, 2)).isZero();
			this.faults.lose(KEY);
			CompletableFuture.runAsync(one::release).thenRunAsync(two::release).join();
			assertThat(this.locks.availablePermits(KEY, 2)).isEqualTo(2);
		}
	}

	/** The {@code releaseLock} of lock4j returns {@code false} for a lost lock. */
	@ParameterizedTest
	@EnumSource
	void lostLeaseIsClosedSilentlyByAnotherThread(LockMode mode) {
		LockLease lease = this.locks.tryAcquire(LockRequest.of(KEY).withMode(mode)).orElseThrow();
		this.faults.lose(KEY);
		assertThat(lease.isValid()).isFalse();
		assertThat(commits()).isEqualTo(mode == LockMode.EFFICIENCY);
		CompletableFuture.runAsync(lease::close).join();
	}

	@Test
	void lostDetachedLeaseDoesNotConcernTheThreadThatAcquiredIt() {
		try (LockLease lease = this.locks.acquireDetached(LockRequest.of(KEY).withMode(LockMode.CORRECTNESS))) {
			this.faults.lose(KEY);
			assertThat(lease.isValid()).isFalse();
			assertThat(commits()).isTrue();
		}
	}

	private static void assertUnlocksAfterALoss(Lock lock, LockMode mode) {
		if (mode == LockMode.CORRECTNESS) {
			assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(lock::unlock);
		}
		else {
			lock.unlock();
		}
	}

	private static void runJob(LockProvider provider, Runnable job) {
		new DefaultLockingTaskExecutor(provider).executeWithLock(job,
				new LockConfiguration(Instant.now(), KEY, LongTtl.VALUE, Duration.ZERO));
	}

	/** Return a provider that hands its periodic extension to the test. */
	private LockProvider keepAlive(LockMode mode, CompletableFuture<Runnable> extension) {
		ScheduledExecutorService timer = mock();
		given(timer.scheduleAtFixedRate(any(), anyLong(), anyLong(), any(TimeUnit.class))).willAnswer((call) -> {
			extension.complete(call.getArgument(0));
			return mock(ScheduledFuture.class);
		});
		return new KeepAliveLockProvider(new ShedLockProvider(this.locks, mode), timer);
	}

	private boolean commits() {
		return commits(() -> {
		});
	}

	/** Return whether a transaction stores its row. If not, it must report the loss. */
	private boolean commits(Runnable inside) {
		// On this thread, the lost lock would refuse the statement
		CompletableFuture.runAsync(() -> this.jdbc.update("DELETE FROM work")).join();
		Throwable failure = catchThrowable(() -> this.transactions.executeWithoutResult((status) -> {
			this.jdbc.update("INSERT INTO work VALUES (1)");
			inside.run();
		}));
		boolean stored = !this.jdbc.queryForList("SELECT id FROM work").isEmpty();
		if (stored) {
			assertThat(failure).isNull();
		}
		else {
			assertThat(failure).isInstanceOf(LockLostException.class);
		}
		return stored;
	}

	private record FormerLock(boolean extensible, AtomicInteger unlocks) implements SimpleLock {

		@Override
		public void unlock() {
			this.unlocks.incrementAndGet();
		}

		@Override
		public Optional<SimpleLock> extend(Duration lockAtMostFor, Duration lockAtLeastFor) {
			return this.extensible ? Optional.of(this) : Optional.empty();
		}

	}

	@ImportAutoConfiguration({ DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
			LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
			MemoryLockFaultsAutoConfiguration.class })
	static class Application {

	}

	static class Jobs {

		@DistributedLock(key = KEY, minHold = "10m", onBusy = OnBusy.SKIP)
		public Boolean run(Runnable job) {
			job.run();
			return true;
		}

	}

}
