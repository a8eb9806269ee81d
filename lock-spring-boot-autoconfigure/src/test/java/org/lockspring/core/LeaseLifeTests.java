package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.core.internal.queue.Lines;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.task.SimpleAsyncTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

/** A lease while it is held: renewed, lost, ended. */
@ExtendWith(OutputCaptureExtension.class)
class LeaseLifeTests {

	private static final Duration LONG = Duration.ofSeconds(60);

	private static final Duration TTL = Duration.ofMillis(3600);

	/** The ttl without the allowance for the store's clock: one percent and 2 ms. */
	private static final Duration VALIDITY = Duration.ofMillis(3562);

	private static final Duration RENEWAL_INTERVAL = TTL.dividedBy(3);

	private static final Duration RETRY_PAUSE = TTL.dividedBy(20);

	private final LockstepTime time = new LockstepTime();

	private final MemoryLockBackend store = this.time.store();

	private final ControlledBackend backend = new ControlledBackend(this.store);

	private final List<LockLostEvent> losses = new CopyOnWriteArrayList<>();

	private LockTemplate template = template(OnLoss.FLAG, Duration.ofHours(1), OnUnavailable.FAIL);

	private LockTemplate template(OnLoss onLoss, Duration maxHold, OnUnavailable onUnavailable) {
		LockSettings settings = new LockSettings("app", LongTtl.VALUE, Duration.ZERO, maxHold, onLoss,
				HandOverLimits.DEFAULT, onUnavailable);
		return this.time.template(this.backend, settings, List.of(), this.time, this.losses::add);
	}

	@AfterEach
	void close() {
		this.template.close();
	}

	private static LockRequest renewed(String key) {
		return LockRequest.of(key).withTtl(TTL);
	}

	private static LockRequest ending(String key) {
		return renewed(key).withAutoRenew(false);
	}

	/** Ask for a short lease on the real clock, and wait until a grant comes in time. */
	private static LockRequest brief(String key) {
		return LockRequest.of(key).withTtl(Duration.ofMillis(300)).withWaitTime(Duration.ofSeconds(50));
	}

	@Test
	void realTimerRenewsOneLeaseAndExpiresAnother() {
		useRealTime(new SimpleAsyncTaskExecutor("lock-renewal-"));
		// Is renewed after five seconds, and survives a stall of nine
		LockRequest lasting = renewed("kept").withTtl(Duration.ofSeconds(15));
		try (LockLease kept = this.template.acquire(lasting);
				LockLease expired = this.template.acquire(brief("expired").withAutoRenew(false))) {
			// Asking a lease whether it is valid would reveal its end without the timer
			await().until(() -> !this.losses.isEmpty() && !this.backend.renewals.isEmpty());
			assertThat(this.losses).extracting(LockLostEvent::key).containsExactly("expired");
			assertThat(expired.isValid()).isFalse();
			assertThat(kept.isValid()).isTrue();
		}
	}

	@Test
	void bodyLongerThanItsTtlKeepsTheLock() {
		LockRequest other = renewed("other").withMode(LockMode.CORRECTNESS);
		this.template.executeAll(List.of(renewed("k"), other), (lease) -> {
			for (int i = 1; i <= 9; i++) {
				this.time.advance(RENEWAL_INTERVAL);
				assertThat(this.backend.renewals).hasSize(2 * i);
				assertThat(isFree("k") || isFree("other")).isFalse();
			}
			assertThat(CurrentLock.leases()).hasSize(2).allMatch(LockLease::isValid);
			return null;
		});
		assertThat(this.losses).isEmpty();
		assertThat(isFree("k") && isFree("other")).isTrue();
	}

	@Test
	void leaseIsNotRenewedAfterItsRelease() {
		this.template.execute(renewed("k"), (lease) -> {
			this.time.expectAfter(RENEWAL_INTERVAL, () -> !this.backend.renewals.isEmpty());
			return null;
		});
		assertThat(isFree("k")).isTrue();
		this.time.advance(LONG);
		assertThat(this.backend.renewals).containsExactly(TTL);
	}

	@Test
	void withoutRenewalTheLossIsNoticedByTheDeadlineAlone() {
		LockLease lease = this.template.acquire(ending("k").withCaller("Job#run"));
		this.time.expectAfter(VALIDITY, this::hasLoss);
		assertThat(lease.isValid()).isFalse();
		assertThat(this.backend.renewals).isEmpty();
		assertThat(this.losses).singleElement().satisfies((event) -> {
			assertThat(event.key()).isEqualTo("k");
			assertThat(event.caller()).isEqualTo("Job#run");
			assertThat(event.reason()).hasMessageContaining("ttl has expired");
		});
		lease.close();
		assertThat(this.losses).hasSize(1);
	}

	@Test
	void renewalIsTriedAgainAfterAFailure() {
		this.template.execute(renewed("k"), (lease) -> {
			this.backend.cutOff = true;
			this.time.expectAfter(RENEWAL_INTERVAL, () -> this.backend.failures.get() == 1);
			this.time.expectAfter(RETRY_PAUSE, () -> this.backend.failures.get() == 2);
			this.backend.cutOff = false;
			this.time.advance(RETRY_PAUSE);
			assertThat(lease.remaining()).isEqualTo(VALIDITY);
			return null;
		});
		assertThat(this.losses).isEmpty();
	}

	@Test
	void holderThatIsCutOffKnowsThatItLostBeforeAnybodyElseHoldsTheLock() {
		LockLease lease = this.template.acquire(renewed("k"));
		this.backend.cutOff = true;
		this.time.expectAfter(VALIDITY, this::hasLoss);
		assertThat(lease.isValid()).isFalse();
		this.time.expectAfter(TTL.minus(VALIDITY), () -> isFree("k"));
		this.backend.cutOff = false;
		lease.close();
		assertThat(this.losses).hasSize(1);
	}

	@Test
	void lossByAnotherHolderIsToldApart() {
		LockLease lease = this.template.acquire(renewed("k"));
		this.store.reset();
		this.store.acquire(attempt("app:{k}")).toCompletableFuture().join();
		this.time.expectAfter(RENEWAL_INTERVAL, this::hasLoss);
		assertThat(this.losses.get(0).reason()).hasMessageContaining("another holder has it now");
		assertThat(lease.isValid()).isFalse();
		lease.close();
		assertThat(isFree("k")).isFalse();
	}

	@Test
	void renewalDoesNotBringBackAnEntryThatIsGone() {
		LockLease lease = this.template.acquire(renewed("k"));
		this.store.reset();
		this.time.expectAfter(RENEWAL_INTERVAL, this::hasLoss);
		assertThat(this.losses.get(0).reason()).hasMessageContaining("expired or was removed");
		assertThat(isFree("k")).isTrue();
		lease.close();
	}

	@Test
	void renewalEndsAtTheLongestHold(CapturedOutput output) {
		LockLease lease = this.template.acquire(renewed("k").withMaxHold(TTL).withCaller("Job#hang"));
		this.time.expectAfter(RENEWAL_INTERVAL.multipliedBy(2).plus(VALIDITY), this::hasLoss);
		assertThat(this.backend.renewals).hasSize(2);
		assertThat(lease.isValid()).isFalse();
		assertThat(isFree("k")).isTrue();
		assertThat(output.getOut().lines().filter((line) -> line.contains("Job#hang") && line.contains("max-hold")))
			.singleElement()
			.asString()
			.contains("thread '" + Thread.currentThread().getName() + "'");
		lease.close();
	}

	@Test
	void lossInterruptsTheBodyOnRequestButNotItsCaller() {
		this.template.close();
		this.template = template(OnLoss.INTERRUPT, Duration.ofHours(1), OnUnavailable.FAIL);
		LockRequest request = ending("k").withMode(LockMode.CORRECTNESS);
		assertThatExceptionOfType(InterruptedException.class)
			.isThrownBy(() -> this.template.execute(request, (lease) -> {
				this.time.expectAfter(VALIDITY, Thread.currentThread()::isInterrupted);
				Thread.sleep(LONG.toMillis());
				return null;
			}))
			.satisfies((ex) -> assertThat(ex.getSuppressed()).singleElement().isInstanceOf(LockLostException.class));
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> this.template.execute(request, (lease) -> {
				this.time.expectAfter(VALIDITY, Thread.currentThread()::isInterrupted);
				return null;
			}));
		assertThat(Thread.currentThread().isInterrupted()).isFalse();
	}

	@Test
	void bodyThatBeginsAfterTheLossIsInterruptedToo() {
		this.template.close();
		LeaseParticipant slow = new LeaseParticipant() {
			@Override
			public void acquired(LockLease lease) {
				LeaseLifeTests.this.time.expectAfter(VALIDITY, LeaseLifeTests.this::hasLoss);
			}
		};
		LockSettings settings = new LockSettings("app", LongTtl.VALUE, Duration.ZERO, Duration.ofHours(1),
				OnLoss.INTERRUPT, HandOverLimits.DEFAULT, OnUnavailable.FAIL);
		this.template = this.time.template(this.backend, settings, List.of(slow), this.time, this.losses::add);
		assertThatExceptionOfType(InterruptedException.class)
			.isThrownBy(() -> this.template.execute(ending("k"), (lease) -> {
				Thread.sleep(LONG.toMillis());
				return null;
			}));
	}

	@Test
	void listenerThatFailsDoesNotHarmOthers() {
		useTemplate(this.time, (event) -> {
			this.losses.add(event);
			throw new IllegalStateException("listener");
		});
		LockLease one = this.template.acquire(ending("one"));
		LockLease two = this.template.acquire(ending("two"));
		this.time.expectAfter(VALIDITY, () -> this.losses.size() == 2);
		one.close();
		two.close();
	}

	@Test
	void efficiencyRunsWithoutALockIfTheUserSaysSo(CapturedOutput output) {
		this.template.close();
		this.template = template(OnLoss.FLAG, Duration.ofHours(1), OnUnavailable.RUN);
		this.backend.cutOff = true;
		String result = this.template.execute("unlocked job", (lease) -> lease.isValid() ? "locked" : "unlocked");
		assertThat(result).isEqualTo("unlocked");
		assertThat(output.getOut().lines().filter((line) -> line.contains("'unlocked job'"))).singleElement()
			.asString()
			.contains("WARN", "lock.efficiency.on-unavailable", "The store is cut off");
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.template.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS), (lease) -> {
				throw new AssertionError("The body ran");
			}));
	}

	@Test
	void storeThatIsDownIsUnavailableAndNotBusy() {
		this.backend.cutOff = true;
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.template.execute("k", (lease) -> {
				throw new AssertionError("The body ran");
			}));
	}

	@Test
	void shutdownGrantsNothingNewAndWaitsForBodies() throws InterruptedException {
		useRealTime(new SimpleAsyncTaskExecutor("lock-renewal-"));
		LockShutdown shutdown = new LockShutdown(this.template, Duration.ofMinutes(1));
		shutdown.start();
		CountDownLatch inBody = new CountDownLatch(1);
		CountDownLatch mayEnd = new CountDownLatch(1);
		CountDownLatch down = new CountDownLatch(1);
		List<Throwable> failures = new CopyOnWriteArrayList<>();
		Thread holder = new Thread(() -> {
			try {
				this.template.execute("k", (lease) -> {
					inBody.countDown();
					mayEnd.await();
					// What is needed to end well
					return this.template.execute("inner", (inner) -> null);
				});
			}
			catch (Throwable ex) {
				failures.add(ex);
			}
		});
		holder.start();
		inBody.await();
		shutdown.stop(down::countDown);
		assertThatThrownBy(() -> this.template.acquire("other")).isInstanceOf(LockUnavailableException.class)
			.hasMessageContaining("shutting down");
		assertThat(down.getCount()).isEqualTo(1);
		assertThat(isFree("k")).isFalse();
		mayEnd.countDown();
		down.await();
		holder.join();
		assertThat(failures).isEmpty();
		assertThat(isFree("k")).isTrue();
	}

	@Test
	void lossWakesTheNextInLineAtOnce() throws InterruptedException {
		LockLease held = this.template.acquire("k");
		CountDownLatch served = new CountDownLatch(1);
		Thread next = new Thread(
				() -> this.template.execute(LockRequest.of("k").withWaitTime(Duration.ofSeconds(50)), (lease) -> {
					served.countDown();
					return null;
				}));
		next.start();
		await().until(() -> this.template.locks().size() == 2);
		this.store.reset();
		((ManagedLease) held).lose(new IllegalStateException("a guard said so"));
		assertThat(served.await(20, TimeUnit.SECONDS)).isTrue();
		next.join();
		held.close();
	}

	@Test
	void leaseThatWasExtendedForAShortTimeIsRenewedInTime() {
		LockLease lease = this.template.acquire("k");
		lease.extend(TTL);
		this.time.expectAfter(RENEWAL_INTERVAL, () -> this.backend.renewals.size() == 2);
		this.time.advance(TTL);
		assertThat(lease.remaining()).isEqualTo(VALIDITY);
		assertThat(this.losses).isEmpty();
		lease.close();
	}

	@ParameterizedTest
	@CsvSource({ "PT1M, PT3.6S", "PT3.6S, PT1M" })
	void answerThatComesAfterTheDeadlineDoesNotMakeTheLeaseValidAgain(Duration ttl, Duration extension) {
		LockLease lease = this.template.acquire(ending("k").withTtl(ttl));
		// The store has renewed, but the answer does not come
		this.backend.afterRenewal = () -> this.time.advance(VALIDITY);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> lease.extend(extension));
		assertThat(lease.isValid()).isFalse();
		assertThat(this.losses).hasSize(1);
		lease.close();
		assertThat(this.losses).hasSize(1);
	}

	@Test
	void lossThatOnlyTheReleaseNoticesIsToldOnce() {
		this.template.execute("k", (lease) -> {
			this.store.reset();
			return null;
		});
		assertThat(this.losses).singleElement()
			.satisfies((event) -> assertThat(event.reason()).hasMessageContaining("expired or was removed"));
	}

	@Test
	void lossInterruptsTheOuterBodyAlsoAfterAReentry() {
		this.template.close();
		this.template = template(OnLoss.INTERRUPT, Duration.ofHours(1), OnUnavailable.FAIL);
		LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS);
		assertThatExceptionOfType(InterruptedException.class)
			.isThrownBy(() -> this.template.execute(request, (lease) -> {
				this.template.execute(request, (inner) -> null);
				new Thread(() -> ((ManagedLease) lease).lose(new IllegalStateException("a guard said so"))).start();
				Thread.sleep(LONG.toMillis());
				return null;
			}));
	}

	@Test
	void innerBodyThatClosesItsLeaseDoesNotEndTheLockAroundIt() {
		this.template.execute("k", (outer) -> {
			this.template.execute("k", (inner) -> {
				inner.close();
				return null;
			});
			assertThat(outer.isValid()).isTrue();
			assertThat(isFree("k")).isFalse();
			outer.close();
			assertThat(outer.isValid()).isFalse();
			assertThat(isFree("k")).isTrue();
			return null;
		});
		assertThat(this.backend.released).hasSize(1);
	}

	@Test
	void renewalThatWaitsForAThreadIsNotSentAfterTheRelease() {
		List<Runnable> waiting = new CopyOnWriteArrayList<>();
		useTemplate(waiting::add, this.losses::add);
		LockLease lease = this.template.acquire(renewed("k"));
		this.time.expectAfter(RENEWAL_INTERVAL, () -> !waiting.isEmpty());
		lease.close();
		waiting.forEach(Runnable::run);
		assertThat(this.backend.renewals).isEmpty();
		assertThat(this.backend.released).hasSize(1);
	}

	@Test
	void extensionIsSentAfterTheRenewalThatRuns() throws InterruptedException {
		this.backend.renewalAnswers = new CompletableFuture<>();
		LockLease lease = this.template.acquire(renewed("k"));
		this.time.expectAfter(RENEWAL_INTERVAL, () -> !this.backend.renewals.isEmpty());
		Thread extending = new Thread(() -> lease.extend(LONG));
		extending.start();
		await().until(() -> waitsOrHasEnded(extending));
		assertThat(this.backend.renewals).doesNotContain(LONG);
		this.backend.renewalAnswers.complete(null);
		extending.join();
		assertThat(lease.remaining()).isEqualTo(Duration.ofNanos(Lines.validity(LONG)));
		lease.close();
	}

	@Test
	void extensionThatWaitsIsNotSentAfterTheRelease() throws InterruptedException {
		this.backend.renewalAnswers = new CompletableFuture<>();
		LockLease lease = this.template.acquire(renewed("k"));
		this.time.expectAfter(RENEWAL_INTERVAL, () -> !this.backend.renewals.isEmpty());
		List<RuntimeException> failures = new CopyOnWriteArrayList<>();
		Thread extending = new Thread(() -> {
			try {
				lease.extend(LONG);
			}
			catch (RuntimeException ex) {
				failures.add(ex);
			}
		});
		extending.start();
		await().until(() -> waitsOrHasEnded(extending));
		lease.close();
		this.backend.renewalAnswers.complete(null);
		extending.join();
		assertThat(failures).singleElement().isInstanceOf(IllegalStateException.class);
		assertThat(this.backend.renewals).doesNotContain(LONG);
	}

	/** Only real threads compete for processors. */
	@Test
	void deadlineIsNoticedThoughNoRenewalGetsAThreadAndAllProcessorsBurn() throws InterruptedException {
		ExecutorService blocked = Executors.newSingleThreadExecutor();
		CountDownLatch end = new CountDownLatch(1);
		blocked.execute(() -> awaitUninterruptibly(end));
		List<Thread> burning = new ArrayList<>();
		for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
			Thread thread = new Thread(() -> {
				while (end.getCount() > 0) {
					Thread.onSpinWait();
				}
			});
			burning.add(thread);
			thread.start();
		}
		try {
			useRealTime(blocked);
			LockLease lease = this.template.acquire(brief("k"));
			await().until(() -> this.losses.size() == 1);
			assertThat(lease.isValid()).isFalse();
			assertThat(this.backend.renewals).isEmpty();
			lease.close();
		}
		finally {
			end.countDown();
		}
		for (Thread thread : burning) {
			thread.join();
		}
		blocked.shutdown();
		assertThat(this.losses).hasSize(1);
	}

	@Test
	void renewalsThatFailForHalfTheTtlDoNotEndTheLease() {
		LockLease lease = this.template.acquire(renewed("k"));
		this.backend.cutOff = true;
		Duration outage = RENEWAL_INTERVAL.plus(TTL.dividedBy(2));
		this.time.advance(outage);
		assertThat(lease.remaining()).isEqualTo(VALIDITY.minus(outage));
		this.backend.cutOff = false;
		this.time.advance(RETRY_PAUSE);
		assertThat(lease.remaining()).isEqualTo(VALIDITY);
		assertThat(this.losses).isEmpty();
		lease.close();
	}

	@Test
	void errorOfARenewalIsAFailureLikeAnother() {
		LockLease lease = this.template.acquire(renewed("k"));
		this.backend.onRequest = () -> {
			this.backend.onRequest = () -> {
			};
			throw new NoClassDefFoundError("a driver");
		};
		this.time.expectAfter(RENEWAL_INTERVAL.plus(RETRY_PAUSE), () -> this.backend.renewals.size() == 2);
		assertThat(lease.remaining()).isEqualTo(VALIDITY);
		lease.close();
	}

	@Test
	void listenerThatThrowsAnErrorDoesNotEndTheWatch() {
		useTemplate(this.time, (event) -> {
			this.losses.add(event);
			throw new AssertionError("listener");
		});
		LockLease one = this.template.acquire(ending("one"));
		this.time.expectAfter(VALIDITY, () -> this.losses.size() == 1);
		LockLease two = this.template.acquire(ending("two"));
		this.time.expectAfter(VALIDITY, () -> this.losses.size() == 2);
		one.close();
		two.close();
	}

	@Test
	void templateThatWasClosedGrantsNothingAndLeavesNothing() {
		this.template.acquire("k").close();
		this.template.close();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> this.template.acquire("k"));
		assertThat(isFree("k")).isTrue();
		assertThat(this.template.isIdle()).isTrue();
	}

	@Test
	void releaseOfAnInterruptedThreadIsNotDisturbedAndKeepsTheFlag() {
		List<Boolean> flags = new CopyOnWriteArrayList<>();
		this.template.execute("k", (lease) -> {
			Thread.currentThread().interrupt();
			this.backend.onRequest = () -> flags.add(Thread.currentThread().isInterrupted());
			return null;
		});
		assertThat(flags).containsExactly(false);
		assertThat(Thread.interrupted()).isTrue();
	}

	private void useTemplate(Executor renewals, Consumer<LockLostEvent> listener) {
		this.template.close();
		this.template = this.time.template(this.backend, LongTtl.settings("app"), List.of(), renewals, listener);
	}

	/** Give the template the real clock, timer and threads. The store's clock stays. */
	private void useRealTime(Executor renewals) {
		this.template.close();
		this.template = new LockTemplate(new LockBackends(this.backend, this.backend), LongTtl.settings("app"),
				List.of(), renewals, this.losses::add);
	}

	private boolean hasLoss() {
		return !this.losses.isEmpty();
	}

	private static boolean waitsOrHasEnded(Thread thread) {
		return thread.getState() == Thread.State.WAITING || thread.getState() == Thread.State.TERMINATED;
	}

	private static void awaitUninterruptibly(CountDownLatch latch) {
		try {
			latch.await();
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private boolean isFree(String key) {
		LockAttempt attempt = attempt("app:{" + key + "}");
		if (this.store.acquire(attempt).toCompletableFuture().join() instanceof Acquisition.Granted granted) {
			granted.entry().release();
			return true;
		}
		return false;
	}

	private static LockAttempt attempt(String name) {
		return new LockAttempt(name, UUID.randomUUID().toString(), LockMode.EFFICIENCY, Duration.ofSeconds(30), name);
	}

}
