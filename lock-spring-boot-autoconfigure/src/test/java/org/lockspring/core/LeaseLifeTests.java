package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.task.SimpleAsyncTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

/**
 * A lease while it is held: renewed, lost, ended. The machine may stand still for two
 * seconds at any moment: a lease that has to last is renewed long before it ends, and
 * whoever asks for one that has to end waits for an answer that comes in time.
 */
@ExtendWith(OutputCaptureExtension.class)
class LeaseLifeTests {

	private static final Duration LONG = Duration.ofSeconds(60);

	/** For a lease that has to be renewed. */
	private static final Duration TTL = Duration.ofMillis(3600);

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final ControlledBackend backend = new ControlledBackend(this.store);

	private final List<LockLostEvent> losses = new CopyOnWriteArrayList<>();

	private LockTemplate template = template(OnLoss.FLAG, Duration.ofHours(1), OnUnavailable.FAIL);

	private LockTemplate template(OnLoss onLoss, Duration maxHold, OnUnavailable onUnavailable) {
		LockSettings settings = new LockSettings("app", LongTtl.VALUE, Duration.ZERO, maxHold, onLoss,
				HandOverLimits.DEFAULT, onUnavailable);
		return new LockTemplate(new LockBackends(this.backend, this.backend), settings, List.of(),
				new SimpleAsyncTaskExecutor("lock-renewal-"), this.losses::add);
	}

	@AfterEach
	void close() {
		this.template.close();
	}

	private static LockRequest renewed(String key) {
		return LockRequest.of(key).withTtl(TTL);
	}

	/** Ask for a lease that ends soon, whatever its holder does. */
	private static LockRequest ending(String key) {
		return LockRequest.of(key)
			.withTtl(Duration.ofMillis(300))
			.withAutoRenew(false)
			.withWaitTime(Duration.ofSeconds(50));
	}

	@Test
	void bodyLongerThanItsTtlKeepsTheLock() {
		LockRequest other = renewed("other").withMode(LockMode.CORRECTNESS);
		this.template.executeAll(List.of(renewed("k"), other), (lease) -> {
			long start = System.nanoTime();
			await().pollInterval(Duration.ofMillis(20)).until(() -> {
				assertThat(isFree("k") || isFree("other")).isFalse();
				return System.nanoTime() - start > TTL.toNanos();
			});
			assertThat(CurrentLock.leases()).hasSize(2).allMatch(LockLease::isValid);
			return null;
		});
		assertThat(this.losses).isEmpty();
		assertThat(isFree("k") && isFree("other")).isTrue();
	}

	@Test
	void leaseIsNotRenewedAfterItsRelease() {
		this.template.execute(renewed("k"), (lease) -> {
			await().until(() -> !this.backend.renewals.isEmpty());
			return null;
		});
		int renewals = this.backend.renewals.size();
		Duration later = TTL.plusMillis(1);
		LockLease next = this.template.acquire(LockRequest.of("next").withTtl(later));
		// The renewal of the first lease would have been due before
		await().until(() -> this.backend.renewals.contains(later));
		assertThat(this.backend.renewals.stream().skip(renewals)).containsOnly(later);
		next.close();
		assertThat(isFree("k")).isTrue();
	}

	@Test
	void withoutRenewalTheLossIsNoticedByTheDeadlineAlone() {
		LockLease lease = this.template.acquire(ending("k").withCaller("Job#run"));
		await().until(() -> !this.losses.isEmpty());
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
		Duration ttl = Duration.ofMillis(4500);
		this.template.execute(LockRequest.of("k").withTtl(ttl), (lease) -> {
			await().until(() -> !this.backend.renewals.isEmpty());
			this.backend.cutOff = true;
			await().until(() -> this.backend.failures.get() >= 2);
			this.backend.cutOff = false;
			await().until(() -> lease.remaining().compareTo(ttl.minusSeconds(1)) > 0);
			return null;
		});
		assertThat(this.losses).isEmpty();
	}

	@Test
	void holderThatIsCutOffKnowsThatItLostBeforeAnybodyElseHoldsTheLock() {
		LockLease lease = this.template.acquire(ending("k").withAutoRenew(true));
		this.backend.cutOff = true;
		await().pollInterval(Duration.ofMillis(1)).until(() -> {
			boolean free = isFree("k");
			assertThat(free && lease.isValid()).isFalse();
			return free;
		});
		await().until(() -> this.losses.size() == 1);
		this.backend.cutOff = false;
		lease.close();
		assertThat(this.losses).hasSize(1);
	}

	@Test
	void lossByAnotherHolderIsToldApart() {
		LockLease lease = this.template.acquire(renewed("k"));
		this.store.reset();
		this.store.acquire(attempt("app:{k}")).toCompletableFuture().join();
		await().until(() -> !this.losses.isEmpty());
		assertThat(this.losses.get(0).reason()).hasMessageContaining("another holder has it now");
		assertThat(lease.isValid()).isFalse();
		lease.close();
		assertThat(isFree("k")).isFalse();
	}

	@Test
	void renewalDoesNotBringBackAnEntryThatIsGone() {
		LockLease lease = this.template.acquire(renewed("k"));
		this.store.reset();
		await().until(() -> !this.losses.isEmpty());
		assertThat(this.losses.get(0).reason()).hasMessageContaining("expired or was removed");
		assertThat(isFree("k")).isTrue();
		lease.close();
	}

	@Test
	void renewalEndsAtTheLongestHold(CapturedOutput output) {
		LockLease lease = this.template.acquire(renewed("k").withMaxHold(Duration.ofMillis(10)).withCaller("Job#hang"));
		await().until(() -> isFree("k"));
		assertThat(lease.isValid()).isFalse();
		await().until(() -> this.losses.size() == 1);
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
				new CountDownLatch(1).await();
				return null;
			}))
			.satisfies((ex) -> assertThat(ex.getSuppressed()).singleElement().isInstanceOf(LockLostException.class));
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> this.template.execute(request, (lease) -> {
				long start = System.nanoTime();
				while (!Thread.currentThread().isInterrupted()) {
					assertThat(System.nanoTime() - start).isLessThan(LONG.toNanos());
				}
				return null;
			}));
		assertThat(Thread.currentThread().isInterrupted()).isFalse();
	}

	@Test
	void bodyThatBeginsAfterTheLossIsInterruptedToo() {
		this.template.close();
		LeaseParticipant slow = new LeaseParticipant() {
			@Override
			public void acquired(ManagedLease lease) {
				await().until(() -> !lease.isValid());
			}
		};
		LockSettings settings = new LockSettings("app", LongTtl.VALUE, Duration.ZERO, Duration.ofHours(1),
				OnLoss.INTERRUPT, HandOverLimits.DEFAULT, OnUnavailable.FAIL);
		this.template = new LockTemplate(new LockBackends(this.backend, this.backend), settings, List.of(slow));
		assertThatExceptionOfType(InterruptedException.class)
			.isThrownBy(() -> this.template.execute(ending("k"), (lease) -> {
				Thread.sleep(LONG.toMillis());
				return null;
			}));
	}

	@Test
	void listenerThatFailsDoesNotHarmOthers() {
		this.template.close();
		this.template = new LockTemplate(new LockBackends(this.backend, this.backend), LongTtl.settings("app"),
				List.of(), new SimpleAsyncTaskExecutor("lock-renewal-"), (event) -> {
					this.losses.add(event);
					throw new IllegalStateException("listener");
				});
		LockLease one = this.template.acquire(ending("one"));
		LockLease two = this.template.acquire(ending("two"));
		await().until(() -> this.losses.size() == 2);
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
		await().until(() -> this.backend.renewals.size() >= 3);
		assertThat(lease.isValid()).isTrue();
		assertThat(this.losses).isEmpty();
		lease.close();
	}

	@Test
	void answerThatComesAfterTheDeadlineDoesNotMakeTheLeaseValidAgain() {
		LockLease lease = this.template.acquire(LockRequest.of("k").withAutoRenew(false));
		// The store has renewed, but the answer does not come
		this.backend.afterRenewal = () -> await().until(() -> !lease.isValid());
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> lease.extend(Duration.ofMillis(300)));
		await().during(Duration.ofMillis(200)).until(() -> !lease.isValid());
		await().until(() -> this.losses.size() == 1);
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
		this.template.close();
		List<Runnable> waiting = new CopyOnWriteArrayList<>();
		this.template = template(waiting::add);
		LockLease lease = this.template.acquire(renewed("k"));
		await().until(() -> !waiting.isEmpty());
		lease.close();
		waiting.forEach(Runnable::run);
		assertThat(this.backend.renewals).isEmpty();
		assertThat(this.backend.released).hasSize(1);
	}

	@Test
	void extensionIsSentAfterTheRenewalThatRuns() throws InterruptedException {
		CountDownLatch answer = holdUpTheFirstRenewal();
		LockLease lease = this.template.acquire(renewed("k"));
		await().until(() -> !this.backend.renewals.isEmpty());
		Thread extending = new Thread(() -> lease.extend(LONG));
		extending.start();
		await().until(() -> waitsOrHasEnded(extending));
		assertThat(this.backend.renewals).doesNotContain(LONG);
		answer.countDown();
		extending.join();
		assertThat(lease.remaining()).isGreaterThan(Duration.ofSeconds(30));
		lease.close();
	}

	@Test
	void extensionThatWaitsIsNotSentAfterTheRelease() throws InterruptedException {
		CountDownLatch answer = holdUpTheFirstRenewal();
		LockLease lease = this.template.acquire(renewed("k"));
		await().until(() -> !this.backend.renewals.isEmpty());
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
		answer.countDown();
		extending.join();
		assertThat(failures).singleElement().isInstanceOf(IllegalStateException.class);
		assertThat(this.backend.renewals).doesNotContain(LONG);
	}

	@Test
	void deadlineIsNoticedThoughNoRenewalGetsAThreadAndAllProcessorsBurn() throws InterruptedException {
		this.template.close();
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
			this.template = template(blocked);
			LockLease lease = this.template.acquire(ending("k").withAutoRenew(true));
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
	@Tag("slow")
	void renewalsThatFailForHalfTheTtlDoNotEndTheLease() {
		Duration ttl = Duration.ofSeconds(9);
		LockLease lease = this.template.acquire(LockRequest.of("k").withTtl(ttl));
		await().until(() -> !this.backend.renewals.isEmpty());
		this.backend.cutOff = true;
		// From a third of the ttl on, renewals are tried, the last answer is 3 s old then
		await().until(() -> lease.remaining().compareTo(ttl.dividedBy(3)) < 0);
		this.backend.cutOff = false;
		await().until(() -> lease.remaining().compareTo(ttl.dividedBy(2)) > 0);
		assertThat(lease.isValid()).isTrue();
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
		await().until(() -> this.backend.renewals.size() >= 2 && lease.remaining().compareTo(TTL.minusMillis(500)) > 0);
		lease.close();
	}

	@Test
	void listenerThatThrowsAnErrorDoesNotEndTheWatch() {
		this.template.close();
		this.template = new LockTemplate(new LockBackends(this.backend, this.backend), LongTtl.settings("app"),
				List.of(), new SimpleAsyncTaskExecutor("lock-renewal-"), (event) -> {
					this.losses.add(event);
					throw new AssertionError("listener");
				});
		LockLease one = this.template.acquire(ending("one"));
		await().until(() -> this.losses.size() == 1);
		LockLease two = this.template.acquire(ending("two"));
		await().until(() -> this.losses.size() == 2);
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

	private LockTemplate template(Executor renewals) {
		return new LockTemplate(new LockBackends(this.backend, this.backend), LongTtl.settings("app"), List.of(),
				renewals, this.losses::add);
	}

	/** The store has renewed, but its answer comes only when this is counted down. */
	private CountDownLatch holdUpTheFirstRenewal() {
		CountDownLatch answer = new CountDownLatch(1);
		this.backend.afterRenewal = () -> {
			this.backend.afterRenewal = () -> {
			};
			awaitUninterruptibly(answer);
		};
		return answer;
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
