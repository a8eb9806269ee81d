package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.internal.lease.LeaseReports;
import org.lockspring.internal.RenewalThreads;
import org.lockspring.memory.MemoryLockBackend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** What renewals must not wait for, within one template. */
@Tag("extended")
class RenewalThreadTests {

	private final CompletableFuture<Boolean> end = new CompletableFuture<>();

	@AfterEach
	void releaseThreads() {
		this.end.complete(true);
	}

	@Test
	void storeThatDoesNotRespondLeavesThreadsForTheOther() {
		VirtualTime time = new VirtualTime();
		CountDownLatch renewed = new CountDownLatch(1);
		AtomicInteger stuck = new AtomicInteger();
		LockBackends stores = new LockBackends(beforeRenewals(time.store(), () -> {
			stuck.incrementAndGet();
			this.end.join();
		}), beforeRenewals(time.store(), renewed::countDown));
		try (LockTemplate locks = new LockTemplate(stores, new LockSettings("app"), List.of(), RenewalThreads.bounded(),
				(loss) -> {
				}, time)) {
			for (int i = 0; i < 20; i++) {
				locks.acquireDetached(LockRequest.of("k" + i));
			}
			time.advance(Duration.ofSeconds(11));
			await().until(() -> stuck.get() == 8);
			locks.acquireDetached(LockRequest.of("healthy").withMode(LockMode.CORRECTNESS));
			time.advance(Duration.ofSeconds(11));
			await().until(() -> renewed.getCount() == 0);
		}
	}

	/**
	 * The renewals get no response, because only one thread may use the virtual clock.
	 */
	private static LockBackend beforeRenewals(MemoryLockBackend store, Runnable action) {
		return new ControlledBackend(store) {

			@Override
			public int renewalBatchSize() {
				return 1;
			}

			@Override
			public List<CompletionStage<LockEntry.Ownership>> renewAll(List<LockEntry.Renewal> renewals) {
				action.run();
				return List.of(new CompletableFuture<>());
			}

		};
	}

	@Test
	void eventsThatWaitForAnObserverKeepTheirOrder() {
		List<LeaseEvent> seen = new CopyOnWriteArrayList<>();
		LeaseReports reports = new LeaseReports((event) -> {
			seen.add(event);
			if (event == LeaseEvent.RENEWING) {
				this.end.join();
			}
		});
		reports.add(LeaseEvent.RENEWING);
		new Thread(reports::deliver).start();
		await().until(() -> !seen.isEmpty());
		reports.add(LeaseEvent.RENEWED);
		reports.add(LeaseEvent.RELEASED);
		reports.deliver();
		assertThat(seen).containsExactly(LeaseEvent.RENEWING);

		this.end.complete(true);
		await().untilAsserted(
				() -> assertThat(seen).containsExactly(LeaseEvent.RENEWING, LeaseEvent.RENEWED, LeaseEvent.RELEASED));
	}

}
