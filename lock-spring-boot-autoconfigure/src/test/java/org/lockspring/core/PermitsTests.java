package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SharedStore;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

/** Locks that several callers hold at once. */
@Tag("extended")
@UsesServer({ "redis", "postgresql" })
class PermitsTests {

	private static final int PERMITS = 3;

	private final LockRequest request = LockRequest.of(UUID.randomUUID().toString())
		.withPermits(PERMITS)
		.withTtl(LongTtl.VALUE);

	private final List<AutoCloseable> opened = new ArrayList<>();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	@AfterEach
	void close() throws Exception {
		this.threads.shutdownNow();
		for (AutoCloseable closeable : this.opened) {
			closeable.close();
		}
	}

	private LockTemplate connect(String address) {
		SharedStore.Connection connection = SharedStore.connect(address);
		this.opened.add(connection);
		return new LockTemplate(connection.backend(), new LockSettings("app"));
	}

	@ParameterizedTest
	@EnumSource
	void callersOfTwoInstancesUseAllPermitsAndNeverMore(SharedStore store) throws Exception {
		String address = store.address();
		assertNeverMore(List.of(connect(address), connect(address)), 12, 20);
	}

	@ParameterizedTest
	@EnumSource
	void anotherInstanceCountsTheFreePermits(SharedStore store) {
		String address = store.address();
		LockTemplate holder = connect(address);
		LockTemplate observer = connect(address);
		String key = this.request.key();
		for (int free = PERMITS; free > 0; free--) {
			assertThat(observer.availablePermits(key, PERMITS)).isEqualTo(free);
			this.opened.add(0, holder.acquireDetached(this.request));
		}
		assertThat(observer.availablePermits(key, PERMITS)).isZero();
		assertThat(observer.isLocked(key)).isTrue();
		assertThat(observer.isLocked(key + "-other")).isFalse();
		assertThatIllegalArgumentException().isThrownBy(() -> observer.availablePermits(key, 0));
	}

	/** Many grants at the same moment, none of which may leave a permit behind. */
	@Test
	void noPermitIsLostWhenCallersGetSeveralAtOnce() throws Exception {
		MemoryLockBackend store = new MemoryLockBackend();
		assertNeverMore(List.of(new LockTemplate(store, new LockSettings("app")),
				new LockTemplate(store, new LockSettings("app"))), 16, 300);
	}

	private void assertNeverMore(List<LockTemplate> instances, int callers, int calls) throws Exception {
		AtomicInteger running = new AtomicInteger();
		AtomicInteger most = new AtomicInteger();
		List<Future<?>> work = new ArrayList<>();
		for (int i = 0; i < callers; i++) {
			LockTemplate instance = instances.get(i % instances.size());
			work.add(this.threads.submit(() -> {
				for (int call = 0; call < calls; call++) {
					instance.execute(this.request.withWaitTime(Duration.ofSeconds(50)), (lease) -> {
						most.accumulateAndGet(running.incrementAndGet(), Math::max);
						Thread.sleep(2);
						return running.decrementAndGet();
					});
				}
				return null;
			}));
		}
		for (Future<?> each : work) {
			each.get(1, TimeUnit.MINUTES);
		}
		assertThat(most).hasValue(PERMITS);
		await().until(() -> instances.stream().allMatch(LockTemplate::isIdle));
		assertAllPermitsAreFree(instances.get(0), instances.get(1));
	}

	private void assertAllPermitsAreFree(LockTemplate instance, LockTemplate other) {
		List<LockLease> leases = new ArrayList<>();
		for (int i = 0; i < PERMITS; i++) {
			// Much shorter than the ttl of a permit that was left behind
			leases.add(instance.acquire(this.request.withWaitTime(Duration.ofSeconds(20))));
		}
		await().ignoreException(LockUnavailableException.class).until(() -> {
			assertThat(other.tryAcquire(this.request)).isEmpty();
			return true;
		});
		leases.get(1).close();
		await().ignoreException(LockUnavailableException.class)
			.until(() -> other.tryExecute(this.request, (lease) -> true).isPresent());
		leases.forEach(LockLease::close);
	}

	@ParameterizedTest
	@Tag("slow")
	@Tag("alone")
	@EnumSource
	void permitsOfAKilledInstanceComeBack(SharedStore store) {
		String address = store.address();
		try (TestJvm holder = TestJvm.start(Holder.class, address, this.request.key())) {
			holder.awaitOutput("HOLDS ALL");
			LockTemplate instance = connect(address);
			await().ignoreException(LockUnavailableException.class).until(() -> {
				assertThat(instance.tryAcquire(this.request)).isEmpty();
				return true;
			});
			holder.kill();
			List<LockLease> leases = new ArrayList<>();
			for (int i = 0; i < PERMITS; i++) {
				leases.add(instance.acquire(this.request.withWaitTime(Duration.ofSeconds(30))));
			}
			leases.forEach(LockLease::close);
		}
	}

	@Test
	void interruptedCallerLeavesNothing() throws Exception {
		MemoryLockBackend store = new MemoryLockBackend();
		LockTemplate instance = new LockTemplate(store, new LockSettings("app"));
		List<LockLease> leases = new ArrayList<>();
		for (int i = 0; i < PERMITS; i++) {
			leases.add(instance.acquire(this.request));
		}
		CountDownLatch interrupted = new CountDownLatch(1);
		Thread waiting = new Thread(() -> {
			try {
				instance.acquire(this.request.withWaitTime(Duration.ofMinutes(1)));
			}
			catch (LockNotAcquiredException ex) {
				interrupted.countDown();
			}
		});
		waiting.start();
		await().until(() -> instance.locks().size() == 2 * PERMITS);
		assertThat(instance.locks()).extracting(LocalLock::key)
			.contains(this.request.key(), this.request.key() + "#2", this.request.key() + "#3");
		waiting.interrupt();
		assertThat(interrupted.await(10, TimeUnit.SECONDS)).isTrue();
		leases.forEach(LockLease::close);
		await().until(instance::isIdle);
		assertAllPermitsAreFree(instance, new LockTemplate(store, new LockSettings("app")));
	}

	@Test
	void nestedCallUsesTheSamePermit() {
		LockTemplate instance = new LockTemplate(new MemoryLockBackend(), new LockSettings("app"));
		instance.execute(this.request, (outer) -> {
			Optional<Boolean> same = instance.tryExecute(this.request,
					(inner) -> inner.name().equals(outer.name()) && instance.locks().size() == 1);
			assertThat(same).contains(true);
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> instance.execute(this.request.withPermits(1), (inner) -> true))
				.withMessageContaining("with 1 and with 3 permits");
			return null;
		});
	}

	@Test
	void fencingTokenDoesNotProtectSeveralHoldersFromEachOther() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.request.withMode(LockMode.CORRECTNESS))
			.withMessageContaining("EFFICIENCY");
		assertThatIllegalArgumentException().isThrownBy(() -> this.request.withPermits(0))
			.withMessageContaining("between 1 and 100");
	}

	/** Holds all permits until it is killed. */
	static final class Holder {

		private Holder() {
		}

		public static void main(String[] args) throws InterruptedException {
			LockTemplate instance = new LockTemplate(SharedStore.connect(args[0]).backend(), new LockSettings("app"));
			LockRequest request = LockRequest.of(args[1])
				.withPermits(PERMITS)
				.withTtl(Duration.ofSeconds(5))
				.withWaitTime(Duration.ofSeconds(30));
			for (int i = 0; i < PERMITS; i++) {
				instance.acquire(request);
			}
			System.out.println("HOLDS ALL");
			Thread.sleep(Duration.ofMinutes(10).toMillis());
		}

	}

}
