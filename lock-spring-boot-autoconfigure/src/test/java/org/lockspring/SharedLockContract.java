package org.lockspring;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Entries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

/** The part of {@link LockBackendContract} for stores with shared locks. */
abstract class SharedLockContract extends NamedLockContract {

	@ParameterizedTest
	@EnumSource
	void readersHoldTheLockTogetherAndNeverBesideAWriter(LockMode mode) {
		LockEntry first = acquire(reader(LONG));
		LockEntry second = acquire(reader(LONG));
		assertThat(release(first)).isEqualTo(Ownership.HELD);
		assertThat(Entries.acquire(backend(), attempt(mode, LONG))).isInstanceOfSatisfying(Acquisition.Busy.class,
				(busy) -> assertThat(busy.owner()).matches(LockBackend::isReaders));
		assertThat(Entries.renew(first, LONG)).isEqualTo(Ownership.EXPIRED);
		assertThat(release(second)).isEqualTo(Ownership.HELD);
		LockEntry writer = acquire(attempt(mode, LONG));
		assertBusy(reader(LONG));
		assertThat(Entries.renew(second, LONG)).isEqualTo(Ownership.TAKEN);
		assertThat(release(second)).isEqualTo(Ownership.TAKEN);
		assertThat(release(writer)).isEqualTo(Ownership.HELD);
		acquire(reader(LONG));
	}

	@Test
	void crashedReaderBlocksAWriterOnlyForItsOwnTtl() {
		LockEntry other = acquire(reader(LONG));
		long start = System.nanoTime();
		acquire(reader(shortTtl()));
		assertThat(Entries.renew(other, LONG)).isEqualTo(Ownership.HELD);
		release(other);
		acquireWhenFree(attempt(LockMode.EFFICIENCY, LONG));
		assertShortTtlHasElapsed(start);
	}

	@Test
	void readerExpiresBesideOthersAndIsNeverShortened() {
		LockEntry other = acquire(reader(LONG));
		LockEntry expiring = acquire(reader(shortTtl()));
		assertThat(Entries.renew(other, shortTtl())).isEqualTo(Ownership.HELD);
		awaitTime(shortTtl());
		assertThat(Entries.renew(expiring, LONG)).isEqualTo(Ownership.EXPIRED);
		assertStillHeld(other);
	}

	@Test
	void repeatedAttemptCreatesOneReader() {
		LockAttempt attempt = reader(LONG);
		acquire(attempt);
		assertThat(release(acquire(attempt))).isEqualTo(Ownership.HELD);
		acquire(attempt(LockMode.EFFICIENCY, LONG));
	}

	@Test
	void eachReservationKeepsOnlyNewReadersOut() {
		LockEntry reader = acquire(reader(LONG));
		LockEntry patient = reserve(LONG);
		release(reserve(LONG));
		assertThat(Entries.acquire(backend(), reader(LONG))).isInstanceOfSatisfying(Acquisition.Busy.class,
				(busy) -> assertThat(LockBackend.isReaders(busy.owner())).isFalse());
		assertStillHeld(reader);
		release(reader);
		assertBusy(reader(LONG));
		release(acquire(attempt(LockMode.EFFICIENCY, LONG)));
		release(patient);
		acquire(reader(LONG));
	}

	@Test
	void reservationOfACrashedWriterExpires() {
		LockAttempt reader = reader(LONG);
		long start = System.nanoTime();
		reserve(shortTtl());
		acquireWhenFree(reader);
		assertShortTtlHasElapsed(start);
	}

	@Test
	void readersWhoseGroupWasDeletedDoNotJoinTheNextOne() {
		LockAttempt attempt = reader(LONG);
		LockEntry former = acquire(attempt);
		StoredLock group = backend().find(attempt.name());
		assertThat(group.owner()).matches(LockBackend::isReaders);
		// One list can miss an entry that moves between servers
		await().untilAsserted(() -> assertThat(backend().findAll(this.id + ":{", 10)).extracting(StoredLock::name)
			.containsExactly(attempt.name()));
		assertThat(backend().delete(group).toCompletableFuture().join()).isTrue();
		LockEntry next = acquire(reader(LONG));
		assertThat(Entries.renew(former, LONG)).isEqualTo(Ownership.EXPIRED);
		assertStillHeld(next);
	}

	@Test
	void noWriterMeetsAReaderOfAnyInstance() throws Exception {
		assumeShared();
		AtomicInteger inside = new AtomicInteger();
		List<Callable<Integer>> callers = IntStream.range(0, threads())
			.<Callable<Integer>>mapToObj((i) -> () -> countOverlaps(i % 4 != 0, inside))
			.toList();
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			for (Future<Integer> overlaps : threads.invokeAll(callers)) {
				assertThat(overlaps.get()).isZero();
			}
		}
		finally {
			threads.shutdownNow();
		}
	}

	@Test
	@Tag("slow")
	@Tag("alone")
	void busyWritersDoNotStarveAReader() throws Exception {
		assumeShared();
		assertThirdInstanceGetsIn(true);
	}

	@Test
	@Tag("slow")
	void readersThatCompeteAreNeitherLostNorLeftBehind() throws Exception {
		assumeShared();
		AtomicInteger granted = new AtomicInteger();
		together(threads() + 1, (thread) -> {
			for (int round = 0; round < rounds(); round++) {
				Entries.ifFree(backend(), (thread == 0) ? attempt(LockMode.EFFICIENCY, LONG) : reader(LONG))
					.ifPresent((entry) -> {
						granted.incrementAndGet();
						assertThat(Entries.renew(entry, LONG)).isEqualTo(Ownership.HELD);
						assertThat(release(entry)).isEqualTo(Ownership.HELD);
					});
			}
		});
		assertThat(granted).hasPositiveValue();
		// A reader that was left behind would prolong the next group
		release(acquire(reader(LONG)));
		acquire(attempt(LockMode.EFFICIENCY, LONG));
	}

	private int countOverlaps(boolean shared, AtomicInteger inside) throws InterruptedException {
		int writer = 1000;
		int weight = shared ? 1 : writer;
		int overlaps = 0;
		try (LockTemplate template = template()) {
			for (int round = 0; round < rounds() / 3; round++) {
				overlaps += template.execute(request(LockMode.EFFICIENCY, LONG).withShared(shared), (lease) -> {
					int others = inside.getAndAdd(weight);
					Thread.sleep(2);
					inside.addAndGet(-weight);
					return (others >= (shared ? writer : 1)) ? 1 : 0;
				});
			}
		}
		return overlaps;
	}

	LockAttempt reader(Duration ttl) {
		assumeShared();
		return new LockAttempt(this.id + ":{key}", UUID.randomUUID().toString(), LockMode.EFFICIENCY, ttl, "'key'",
				true);
	}

	private LockEntry reserve(Duration ttl) {
		return backend().reserve(attempt(LockMode.EFFICIENCY, ttl)).toCompletableFuture().join();
	}

	private void assumeShared() {
		assumeThat(backend().supportsSharedLocks()).as("supports shared locks").isTrue();
	}

}
