package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.Repetitions;

import org.springframework.core.task.SimpleAsyncTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Callers of one process that want the same lock. */
@Tag("extended")
class LockQueueTests {

	/** Longer than a test waits, so that no caller leaves the queue by itself. */
	private static final Duration LONG = Duration.ofMinutes(3);

	private static final HandOverLimits GENEROUS = new HandOverLimits(true, 1000, LONG);

	private static final LockRequest FENCED = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final LockstepTime time = new LockstepTime();

	private final MemoryLockBackend store = this.time.store();

	private final ControlledBackend backend = new ControlledBackend(this.store);

	private final List<CheckedThread> threads = new ArrayList<>();

	private LockTemplate template = template(GENEROUS);

	private LockTemplate template(HandOverLimits limits) {
		return new LockTemplate(new LockBackends(this.backend, this.backend), settings(limits), List.of(),
				new SimpleAsyncTaskExecutor(), (event) -> {
				});
	}

	private static LockSettings settings(HandOverLimits limits) {
		return new LockSettings("app", LongTtl.VALUE, LONG, Duration.ofHours(1), OnLoss.FLAG, limits,
				OnUnavailable.FAIL);
	}

	private void useVirtualTime() {
		this.template.close();
		this.template = this.time.template(this.backend, settings(GENEROUS));
	}

	@AfterEach
	void nothingIsLeftBehind() {
		this.threads.forEach(CheckedThread::assertSucceeds);
		// A request without an answer is withdrawn on another thread
		await().until(this.template::isIdle);
		this.template.close();
		assertThat(CurrentLock.leases()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void waitersAreServedInTheOrderTheyCameAndOnlyTheirFirstAsksTheStore(LockMode mode) {
		LockLease held = this.template.acquire(LockRequest.of("k").withMode(mode));
		List<Integer> served = new CopyOnWriteArrayList<>();
		List<Long> tokens = new CopyOnWriteArrayList<>();
		for (int i = 0; i < 8; i++) {
			int number = i;
			queue(() -> this.template.execute(LockRequest.of("k").withMode(mode), (lease) -> {
				served.add(number);
				if (lease.fencingToken() != null) {
					tokens.add(lease.fencingToken().value());
				}
				return null;
			}));
		}
		assertThat(this.backend.attempts).hasSize(1);
		held.close();
		await().until(() -> served.size() == 8);
		assertThat(served).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
		assertThat(tokens).isSorted().doesNotHaveDuplicates().hasSize((mode == LockMode.CORRECTNESS) ? 8 : 0);
		assertThat(this.backend.attempts).hasSize(1);
		assertThat(this.backend.handOvers).hasValue((mode == LockMode.CORRECTNESS) ? 8 : 0);
		await().until(() -> this.backend.released.size() == 1);
	}

	@Test
	void lockThatNobodyHoldsIsNotBusyWhileALostLeaseIsReleased() {
		this.backend.releaseAnswers = new CompletableFuture<>();
		LockLease held = this.template.acquire(FENCED);
		((ManagedLease) held).lose(new IllegalStateException("expired"));
		assertThat(this.backend.released).hasSize(1);
		this.store.reset();
		Optional<LockLease> acquired = this.template.tryAcquire(FENCED.withWaitTime(Duration.ZERO));
		this.backend.releaseAnswers.complete(null);
		assertThat(acquired).isPresent();
		acquired.get().close();
		held.close();
	}

	@ParameterizedTest
	@ValueSource(longs = { 0, 100 })
	void lockIsNotBusyBecauseTheStoreDoesNotAnswer(long waitMillis) throws Exception {
		useVirtualTime();
		CountDownLatch answer = new CountDownLatch(1);
		this.backend.onRequest = () -> {
			assertThat(catchThrowable(answer::await)).isNull();
			this.backend.cutOff = true;
		};
		LockRequest request = LockRequest.of("k").withWaitTime(Duration.ofMillis(waitMillis));
		List<Throwable> outcomes = new CopyOnWriteArrayList<>();
		for (int i = 0; i < 5; i++) {
			queue(() -> outcomes.add(catchThrowable(() -> this.template.execute(request, (lease) -> null))));
		}
		this.time.advance(Duration.ofSeconds(1));
		assertThat(this.template.locks()).hasSize(5);
		assertThat(outcomes).isEmpty();
		answer.countDown();
		await().until(() -> outcomes.size() == 5);
		assertThat(outcomes).allMatch(LockUnavailableException.class::isInstance);
	}

	@Test
	void callerWithoutWaitTimeLearnsWhatTheStoreSaysToTheOneBefore() throws Exception {
		CountDownLatch answer = new CountDownLatch(1);
		this.backend.onRequest = () -> assertThat(catchThrowable(answer::await)).isNull();
		CountDownLatch end = new CountDownLatch(1);
		start(() -> this.template.execute("k", (lease) -> catchThrowable(end::await)));
		await().until(() -> this.backend.attempts.size() == 1);
		LockRequest request = LockRequest.of("k").withWaitTime(Duration.ZERO);
		List<Throwable> outcomes = new CopyOnWriteArrayList<>();
		queue(() -> outcomes.add(catchThrowable(() -> this.template.execute(request, (lease) -> null))));
		answer.countDown();
		await().until(() -> outcomes.size() == 1);
		assertThat(outcomes).allMatch(LockNotAcquiredException.class::isInstance);
		end.countDown();
	}

	@Test
	void withoutHandOverEachReleasesToTheStore() {
		this.template.close();
		this.template = template(new HandOverLimits(false, 1000, LONG));
		LockLease held = this.template.acquire("k");
		for (int i = 0; i < 3; i++) {
			queue(() -> this.template.execute("k", (lease) -> null));
		}
		held.close();
		await().until(() -> this.backend.released.size() == 4);
		assertThat(this.backend.attempts).hasSize(4);
	}

	@Test
	void handOverEndsAfterTheGivenNumber() {
		this.template.close();
		this.template = template(new HandOverLimits(true, 2, LONG));
		LockLease held = this.template.acquire("k");
		for (int i = 0; i < 6; i++) {
			queue(() -> this.template.execute("k", (lease) -> null));
		}
		held.close();
		// Taken and passed on twice: 3 holders for each entry, 7 holders in all
		await().until(() -> this.backend.released.size() == 3);
		assertThat(this.backend.attempts).hasSize(3);
	}

	@Test
	void nextHolderIsWokenByTheAnswerThatTheOneBeforeAskedFor() {
		this.backend.handOverAnswers = new CompletableFuture<>();
		LockLease held = this.template.acquire(FENCED);
		List<Long> tokens = new CopyOnWriteArrayList<>();
		queue(() -> this.template.execute(FENCED, (lease) -> tokens.add(lease.fencingToken().value())));
		held.close();
		assertThat(this.backend.handOvers).hasValue(1);
		assertThat(this.backend.released).isEmpty();
		assertThat(tokens).isEmpty();
		this.backend.handOverAnswers.complete(null);
		await().until(() -> tokens.size() == 1);
		assertThat(this.backend.attempts).hasSize(1);
	}

	@Test
	void nextHolderAsksItselfIfTheOneBeforeGotNoAnswer() {
		this.backend.handOverAnswers = CompletableFuture
			.failedFuture(new LockUnavailableException("No answer", null, true));
		LockLease held = this.template.acquire(FENCED);
		List<Long> tokens = new CopyOnWriteArrayList<>();
		queue(() -> this.template.execute(FENCED, (lease) -> tokens.add(lease.fencingToken().value())));
		giveBackBeforeTheSecondAttempt(() -> {
		});
		held.close();
		await().until(() -> tokens.size() == 1);
		assertThat(this.backend.attempts).extracting(LockAttempt::owner).doesNotHaveDuplicates().hasSize(2);
	}

	@Test
	void answerThatNobodyWaitsForAnyLongerIsGivenBack() {
		this.backend.handOverAnswers = new CompletableFuture<>();
		LockLease held = this.template.acquire(FENCED);
		Thread next = queue(() -> assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.template.execute(FENCED, (lease) -> null)));
		held.close();
		next.interrupt();
		await().until(() -> !next.isAlive());
		LockAttempt other = new LockAttempt("app:{k}", "other", LockMode.CORRECTNESS, LONG, "'k'");
		assertThat(this.store.acquire(other).toCompletableFuture().join()).isInstanceOf(Acquisition.Busy.class);
		this.backend.handOverAnswers.complete(null);
		await().until(() -> this.store.acquire(other).toCompletableFuture().join() instanceof Acquisition.Granted);
	}

	@Test
	void answerThatComesAfterTheWaitTimeIsGivenBackBeforeTheTurnPassesOn() {
		useVirtualTime();
		this.backend.handOverAnswers = new CompletableFuture<>();
		Duration waitTime = Duration.ofMillis(300);
		LockLease held = this.template.acquire(FENCED);
		Future<?> next = this.time.start(() -> this.template.execute(FENCED.withWaitTime(waitTime), (lease) -> null));
		held.close();
		assertThat(this.backend.handOvers).hasValue(1);
		this.time.expectAfter(waitTime, next::isDone);
		assertThat(catchThrowable(next::get)).hasCauseInstanceOf(LockNotAcquiredException.class);
		assertThat(this.template.isIdle()).isFalse();
		this.backend.handOverAnswers.complete(null);
		assertThat(this.template.isIdle()).isTrue();
		assertThat(this.template.tryAcquire(FENCED.withWaitTime(Duration.ZERO))).hasValueSatisfying(LockLease::close);
	}

	@Test
	void whoTakesTheLockAnewMayPassItOnAsOftenAsAnyone() {
		this.template.close();
		this.template = template(new HandOverLimits(true, 2, LONG));
		this.backend.handOverAnswers = CompletableFuture
			.failedFuture(new LockUnavailableException("No answer", null, true));
		LockLease held = this.template.acquire(FENCED);
		AtomicInteger served = new AtomicInteger();
		for (int i = 0; i < 3; i++) {
			queue(() -> this.template.execute(FENCED, (lease) -> served.incrementAndGet()));
		}
		giveBackBeforeTheSecondAttempt(() -> this.backend.handOverAnswers = CompletableFuture.completedFuture(null));
		held.close();
		await().until(() -> served.get() == 3);
		assertThat(this.backend.attempts).hasSize(2);
	}

	@Test
	void entryOfOneModeIsNotHandedToTheOther() {
		LockLease held = this.template.acquire(LockRequest.of("k"));
		List<Long> tokens = new CopyOnWriteArrayList<>();
		queue(() -> this.template.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS),
				(lease) -> tokens.add(lease.fencingToken().value())));
		held.close();
		await().until(() -> tokens.size() == 1);
		assertThat(this.backend.attempts).hasSize(2);
	}

	@Test
	void shortEntryIsRenewedForANextHolderWhoAsksForMore() {
		LockLease held = this.template.acquire(LockRequest.of("k").withTtl(Duration.ofSeconds(3)));
		List<Duration> remaining = new CopyOnWriteArrayList<>();
		queue(() -> this.template.execute("k", (lease) -> remaining.add(lease.remaining())));
		held.close();
		await().until(() -> remaining.size() == 1);
		assertThat(remaining.get(0)).isGreaterThan(Duration.ofSeconds(20));
	}

	@Test
	void entryThatIsBeingRenewedIsNotHandedOver() {
		useVirtualTime();
		this.backend.renewalAnswers = new CompletableFuture<>();
		LockLease held = this.template.acquire(FENCED.withTtl(Duration.ofSeconds(3)));
		Future<?> next = this.time.start(() -> this.template.execute(FENCED, (lease) -> null));
		this.time.expectAfter(Duration.ofSeconds(1), () -> !this.backend.renewals.isEmpty());
		assertThat(held.isValid()).isTrue();
		held.close();
		assertThat(next).succeedsWithin(Duration.ofMinutes(1));
		this.backend.renewalAnswers.complete(null);
		assertThat(this.backend.attempts).hasSize(2);
		assertThat(this.backend.handOvers).hasValue(0);
	}

	@Test
	void waiterThatGivesUpIsNotServed() {
		useVirtualTime();
		Duration waitTime = Duration.ofMillis(50);
		LockLease held = this.template.acquire("k");
		Future<?> patient = this.time.start(() -> this.template.execute("k", (lease) -> null));
		Future<?> impatient = this.time.start(() -> this.template.acquire(LockRequest.of("k").withWaitTime(waitTime)));
		this.time.expectAfter(waitTime, impatient::isDone);
		assertThat(catchThrowable(impatient::get)).hasCauseInstanceOf(LockNotAcquiredException.class);
		held.close();
		assertThat(patient).succeedsWithin(Duration.ofMinutes(1));
		assertThat(this.backend.released).hasSize(1);
	}

	@Test
	void interruptedWaiterLeavesTheLine() {
		LockLease held = this.template.acquire("k");
		List<Boolean> flags = new CopyOnWriteArrayList<>();
		Thread waiter = queue(() -> {
			try {
				this.template.acquire("k");
			}
			catch (LockNotAcquiredException ex) {
				flags.add(Thread.currentThread().isInterrupted());
			}
		});
		waiter.interrupt();
		await().until(() -> !flags.isEmpty());
		assertThat(flags).containsExactly(true);
		held.close();
	}

	@Test
	void holderWhoseLeaseHasEndedDoesNotKeepItsOwnProcessOut() {
		useVirtualTime();
		LockLease lost = this.template
			.acquire(LockRequest.of("k").withTtl(Duration.ofMillis(200)).withAutoRenew(false));
		Future<String> next = this.time.start(() -> this.template.execute("k", (lease) -> "ran"));
		this.time.expectAfter(lost.remaining(), next::isDone);
		assertThat(next).succeedsWithin(Duration.ZERO).isEqualTo("ran");
		assertThat(lost.isValid()).isFalse();
		lost.close();
	}

	@Test
	void tryOnceFindsTheLockBusyWithoutAskingTheStore() {
		LockLease held = this.template.acquire("k");
		AtomicInteger busy = new AtomicInteger();
		start(() -> {
			if (this.template.tryAcquire(LockRequest.of("k").withWaitTime(Duration.ZERO)).isEmpty()) {
				busy.incrementAndGet();
			}
		});
		await().until(() -> busy.get() == 1);
		assertThat(this.backend.attempts).hasSize(1);
		held.close();
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void manyThreadsNeverOverlapAndLeaveNothing(LockMode mode) throws InterruptedException {
		int rounds = Repetitions.count(150, 500);
		int[] counter = new int[1];
		CountDownLatch done = new CountDownLatch(16);
		for (int i = 0; i < 16; i++) {
			start(() -> {
				try {
					for (int round = 0; round < rounds; round++) {
						this.template.execute(LockRequest.of("k").withMode(mode), (lease) -> {
							int read = counter[0];
							Thread.yield();
							counter[0] = read + 1;
							return null;
						});
					}
				}
				finally {
					done.countDown();
				}
			});
		}
		done.await();
		assertThat(counter[0]).isEqualTo(16 * rounds);
	}

	/** Let the store forget once what it has granted without anybody's knowing. */
	private void giveBackBeforeTheSecondAttempt(Runnable action) {
		AtomicBoolean done = new AtomicBoolean();
		this.backend.onRequest = () -> {
			// Withdrawals, which come from other threads, must not pass either
			synchronized (done) {
				if (this.backend.attempts.size() == 2 && !done.getAndSet(true)) {
					this.store.reset();
					action.run();
				}
			}
		};
	}

	/** Start a thread and wait until it is in the queue. */
	private Thread queue(Runnable task) {
		int before = this.template.locks().size();
		Thread thread = start(task);
		await().pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(1))
			.until(() -> this.template.locks().size() > before);
		return thread;
	}

	private Thread start(Runnable task) {
		CheckedThread thread = new CheckedThread(task);
		this.threads.add(thread);
		thread.start();
		return thread;
	}

}
