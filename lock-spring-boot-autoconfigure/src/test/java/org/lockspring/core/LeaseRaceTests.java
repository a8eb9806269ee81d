package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.queue.SystemScheduler;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;

import org.springframework.core.task.SimpleAsyncTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Threads that extend, confirm and close one lease at the same time. */
@Tag("extended")
class LeaseRaceTests {

	private static final Duration TTL = Duration.ofMinutes(10);

	private static final Duration LONGER = Duration.ofHours(10);

	private static final LockRequest REQUEST = LockRequest.of("k").withTtl(TTL).withWaitTime(Duration.ofHours(1));

	private static final LockRequest FENCED = REQUEST.withMode(LockMode.CORRECTNESS).withAutoRenew(false);

	private final VirtualTime time = new VirtualTime();

	private final ControlledBackend backend = new ControlledBackend(this.time.store());

	private final LockTemplate locks = this.time.template(this.backend, LongTtl.settings("app"));

	@AfterEach
	void close() {
		this.locks.close();
	}

	@Test
	void confirmationDoesNotShortenAnExtendedEntry() {
		ManagedLease lease = (ManagedLease) this.locks.acquireDetached(FENCED);
		lease.extend(LONGER);
		assertThat(lease.isConfirmed()).isTrue();
		assertThat(this.backend.renewals).containsExactly(LONGER, LONGER);
	}

	@Test
	void extensionWaitsForAConfirmationThatCouldOvertakeIt() {
		HeldLease lease = (HeldLease) ((ManagedLease) this.locks.acquireDetached(FENCED)).acquisition();
		CompletableFuture<Boolean> answers = new CompletableFuture<>();
		this.backend.renewalAnswers = answers;
		CompletableFuture<Boolean> confirmed = CompletableFuture.supplyAsync(lease::isConfirmed,
				new SimpleAsyncTaskExecutor());
		soon().until(() -> !this.backend.renewals.isEmpty());
		CompletableFuture<?> extended = lease.requestExtension(LONGER, null);
		assertThat(this.backend.renewals).containsExactly(TTL);
		answers.complete(true);
		assertThat(confirmed.join()).isTrue();
		this.time.advance(Duration.ZERO);
		assertThat(extended).isCompleted();
		assertThat(this.backend.renewals).containsExactly(TTL, LONGER);
	}

	@Test
	void confirmationNeitherProlongsNorEndsTheLease() {
		ManagedLease lease = (ManagedLease) this.locks.acquireDetached(FENCED);
		this.time.advance(TTL.dividedBy(2));
		Duration remaining = lease.remaining();
		assertThat(lease.isConfirmed()).isTrue();
		this.backend.store.reset();
		assertThat(lease.isConfirmed()).isFalse();
		assertThat(lease.remaining()).isPositive().isEqualTo(remaining);
	}

	@Test
	void lostLeaseDoesNotRenewTheEntryThatTheNextHolderContinues() {
		ManagedLease lease = (ManagedLease) this.locks.acquireDetached(REQUEST);
		CompletableFuture<LockLease> next = next(this.locks);
		lease.lose(new IllegalStateException("revoked"));
		assertThat(next.join().isValid()).isTrue();
		assertThat(lease.isConfirmed()).isFalse();
		assertThat(this.backend.renewals).isEmpty();
	}

	@Test
	void extensionDoesNotMistakeACloseForALoss() {
		int reading = 1;
		while (new CloseDuringExtension(reading).run()) {
			reading++;
		}
		assertThat(reading).as("the readings of the clock at which the lease was closed").isGreaterThan(3);
	}

	private static CompletableFuture<LockLease> next(LockTemplate template) {
		CompletableFuture<LockLease> next = CompletableFuture.supplyAsync(() -> template.acquireDetached(REQUEST),
				new SimpleAsyncTaskExecutor());
		soon().until(() -> template.locks().size() == 2);
		return next;
	}

	private static ConditionFactory soon() {
		return await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(2));
	}

	/**
	 * Closes a lease while its extension reads the clock. The close pauses when it has
	 * handed the entry over, until the extension has ended.
	 */
	private static final class CloseDuringExtension implements LeaseParticipant {

		private final Thread extending = Thread.currentThread();

		private final AtomicInteger readingsLeft;

		private final AtomicReference<CheckedThread> closing = new AtomicReference<>();

		private final CompletableFuture<Boolean> extended = new CompletableFuture<>();

		CloseDuringExtension(int reading) {
			this.readingsLeft = new AtomicInteger(reading);
		}

		/** Return whether the extension has read the clock that often. */
		boolean run() {
			MemoryLockBackend store = new MemoryLockBackend();
			List<LockLostEvent> losses = new CopyOnWriteArrayList<>();
			try (LockTemplate template = new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"),
					List.of(this), Runnable::run, losses::add, new SystemScheduler(this::now))) {
				LockLease lease = template.acquireDetached(REQUEST);
				CompletableFuture<LockLease> next = next(template);
				CheckedThread closer = new CheckedThread(lease::close);
				this.closing.set(closer);
				Throwable failure = catchThrowable(() -> lease.extend(LONGER));
				boolean met = this.closing.getAndSet(null) == null;
				this.extended.complete(true);
				if (!met) {
					closer.start();
				}
				closer.assertSucceeds();
				assertThat(next.join().isValid()).isTrue();
				assertThat(template.findHolder("k")).as("the entry of the next holder").isPresent();
				assertThat(losses).isEmpty();
				assertThat(failure).satisfiesAnyOf((thrown) -> assertThat(thrown).isNull(),
						(thrown) -> assertThat(thrown).hasMessageEndingWith("was closed"));
				return met;
			}
		}

		private long now() {
			if (this.extending.equals(Thread.currentThread()) && this.closing.get() != null
					&& this.readingsLeft.decrementAndGet() == 0) {
				CheckedThread closer = this.closing.getAndSet(null);
				closer.start();
				soon().until(() -> closer.getState() != Thread.State.RUNNABLE);
			}
			return System.nanoTime();
		}

		@Override
		public Consumer<LeaseEvent> observe(LockRequest request, String backend) {
			return (event) -> {
				if (event == LeaseEvent.HANDED_OVER) {
					this.extended.join();
				}
			};
		}

	}

}
