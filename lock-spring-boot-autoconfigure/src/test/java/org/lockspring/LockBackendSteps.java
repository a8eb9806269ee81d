package org.lockspring;

import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

/**
 * The words in which {@link LockBackendContract} is written, and what a store may adjust.
 */
public abstract class LockBackendSteps {

	static final Duration LONG = LongTtl.VALUE;

	/** {@code -Dtest.waiters=12} makes the test for starvation stricter. */
	private static final int WAITERS = Integer.getInteger("test.waiters", 2);

	final String id = UUID.randomUUID().toString();

	/**
	 * Return what the names of this test's locks begin with.
	 * @return unique
	 */
	protected final String id() {
		return this.id;
	}

	/**
	 * Return the backend under test. Called often; always returns the same store.
	 * @return the backend
	 */
	protected abstract LockBackend backend();

	/**
	 * Return a ttl that is worth waiting for.
	 * @return the default is 300 ms; a store that counts in seconds needs more
	 */
	protected Duration shortTtl() {
		return Duration.ofMillis(300);
	}

	/**
	 * Return how much later than its ttl an entry may vanish.
	 * @return the default is 100 ms
	 */
	protected Duration expiryMargin() {
		return Duration.ofMillis(100);
	}

	/**
	 * Return how many threads compete for one lock.
	 * @return the default is 8, each with {@link #rounds()} rounds
	 */
	protected int threads() {
		return 8;
	}

	protected int rounds() {
		return 25;
	}

	LockAttempt attempt(LockMode mode, Duration ttl) {
		assumeSupported(mode);
		return attempt(this.id + ":{key}", mode, ttl);
	}

	static LockAttempt attempt(String name, LockMode mode, Duration ttl) {
		return new LockAttempt(name, UUID.randomUUID().toString(), mode, ttl, "'" + name + "'");
	}

	void assumeSupported(LockMode mode) {
		assumeThat(backend().supports(mode)).as("supports " + mode).isTrue();
	}

	LockEntry acquire(LockAttempt attempt) {
		return Entries.granted(backend(), attempt);
	}

	LockEntry acquireWhenFree(LockAttempt attempt) {
		return await().pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(1))
			.ignoreExceptionsInstanceOf(AssertionError.class)
			.until(() -> Entries.granted(backend(), attempt), Objects::nonNull);
	}

	void assertBusy(LockAttempt attempt) {
		assertThat(Entries.acquire(backend(), attempt)).isInstanceOf(Acquisition.Busy.class);
	}

	void assertStillHeld(LockEntry lease) {
		assertBusy(attempt(LockMode.EFFICIENCY, LONG));
		assertThat(Entries.renew(lease, LONG)).isEqualTo(Ownership.HELD);
	}

	/** Return whether the store ends an entry by its ttl, and not with a session. */
	static boolean hasTtl(LockEntry entry) {
		return entry.sessionNanos() == Long.MAX_VALUE;
	}

	/** Let an entry with a short ttl end, also in a store that ignores the ttl. */
	static void letEnd(LockEntry entry) {
		if (!hasTtl(entry)) {
			release(entry);
		}
	}

	/**
	 * Assert that the short ttl has elapsed, on a clock that may be slightly faster.
	 * @param start the time before the request that has set the ttl
	 */
	void assertShortTtlHasElapsed(long start) {
		assertThat(Duration.ofNanos(System.nanoTime() - start)).as("time until another holder got the lock")
			.isGreaterThanOrEqualTo(shortTtl().minusMillis(5));
	}

	/** Return a template whose key {@code key} is the lock of the attempts. */
	LockTemplate template() {
		return new LockTemplate(backend(), new LockSettings(this.id));
	}

	/** Return a request for the lock of the attempts, without renewal. */
	LockRequest request(LockMode mode, Duration ttl) {
		assumeSupported(mode);
		return LockRequest.of("key")
			.withMode(mode)
			.withTtl(ttl)
			.withAutoRenew(false)
			.withWaitTime(Duration.ofMinutes(1));
	}

	/** Run some work on several threads, and throw the failure of any. */
	static void together(int count, IntConsumer work) throws Exception {
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			for (Future<Object> thread : threads.invokeAll(
					IntStream.range(0, count).mapToObj((i) -> Executors.callable(() -> work.accept(i))).toList())) {
				thread.get();
			}
		}
		finally {
			threads.shutdownNow();
		}
	}

	/**
	 * Let four threads of two instances take the lock in a loop, for 50 ms each. A third
	 * instance must get it within 100 of their turns, each time that it asks.
	 */
	void assertThirdInstanceGetsIn(boolean shared) throws Exception {
		LockRequest request = request(LockMode.EFFICIENCY, LONG);
		Semaphore turns = new Semaphore(0);
		AtomicBoolean ended = new AtomicBoolean();
		try (LockTemplate one = template(); LockTemplate two = template(); LockTemplate third = template()) {
			together(5, (thread) -> {
				try {
					for (int i = 0; thread == 4 && i < WAITERS; i++) {
						turns.drainPermits();
						turns.acquireUninterruptibly(2);
						int waited = third.execute(request.withShared(shared), (lease) -> turns.availablePermits());
						assertThat(waited).as("turns of the other instances").isLessThanOrEqualTo(100);
					}
					while (thread < 4 && !ended.get() && turns.availablePermits() <= 100) {
						((thread < 2) ? one : two).execute(request, (lease) -> {
							turns.release();
							LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
							return true;
						});
					}
				}
				finally {
					ended.set(true);
					turns.release(2);
				}
			});
		}
	}

	static Ownership release(LockEntry lease) {
		return lease.release().toCompletableFuture().join();
	}

	/**
	 * Wait until what was set with this ttl, before the call, has ended. A store that can
	 * be asked need not wait for the {@linkplain #expiryMargin() margin}.
	 * @param ttl the ttl
	 */
	protected void awaitExpiry(Duration ttl) {
		awaitTime(ttl);
	}

	/** Wait until what would have ended with this ttl would have ended. */
	void awaitTime(Duration ttl) {
		long end = System.nanoTime() + ttl.plus(expiryMargin()).toNanos();
		await().pollInterval(Duration.ofMillis(5)).until(() -> System.nanoTime() - end > 0);
	}

	static FencingToken requireNewer(LockEntry lease, @Nullable FencingToken last) {
		FencingToken token = lease.fencingToken();
		assertThat(token).isNotNull();
		if (last != null) {
			assertThat(token.isNewerThan(last)).as("%s newer than %s", token, last).isTrue();
		}
		return token;
	}

}
