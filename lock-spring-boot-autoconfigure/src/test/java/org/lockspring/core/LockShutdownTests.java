package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.LockLease;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.support.GenericApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/** A release needs its connection until the store has answered. */
class LockShutdownTests {

	private final ControlledBackend backend = new ControlledBackend(new MemoryLockBackend());

	private final LockTemplate template = new LockTemplate(this.backend, LongTtl.settings("app"));

	@AfterEach
	void close() {
		this.template.close();
	}

	@Test
	@Timeout(20)
	void releaseThatNobodyWaitsForIsWaitedFor() {
		CompletableFuture<Void> answer = new CompletableFuture<>();
		this.backend.releaseAnswers = answer;
		this.template.execute("k", (lease) -> null);
		assertThat(this.backend.released).hasSize(1);
		assertThat(this.template.isIdle()).isFalse();
		LockShutdown shutdown = new LockShutdown(this.template, Duration.ofMinutes(1));
		shutdown.start();
		CompletableFuture<Boolean> answered = new CompletableFuture<>();
		shutdown.stop(() -> answered.complete(answer.isDone()));
		assertThatExceptionOfType(TimeoutException.class).isThrownBy(() -> answered.get(100, TimeUnit.MILLISECONDS));
		answer.complete(null);
		assertThat(answered.join()).isTrue();
		assertThat(this.template.isIdle()).isTrue();
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void lossIsToldBeforeTheApplicationCountsAsIdle(LockMode mode) {
		MemoryLockBackend store = new MemoryLockBackend();
		AtomicReference<LockTemplate> template = new AtomicReference<>();
		List<Boolean> idle = new CopyOnWriteArrayList<>();
		template.set(new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"), List.of(), Runnable::run,
				(event) -> idle.add(template.get().isIdle())));
		LockLease lease = template.get().acquire(LockRequest.of("k").withMode(mode));
		store.reset();
		lease.close();
		assertThat(idle).containsExactly(false);
		assertThat(template.get().isIdle()).isTrue();
		template.get().close();
	}

	/** Such a caller has passed the check for the shutdown, and is in no queue yet. */
	@Test
	void callerCountsFromItsAdmissionUntilItIsRefused() {
		AtomicReference<LockTemplate> template = new AtomicReference<>();
		List<Boolean> idle = new CopyOnWriteArrayList<>();
		LeaseParticipant observer = new LeaseParticipant() {

			@Override
			public void acquiring(LockRequest request) {
				idle.add(template.get().isIdle());
				throw new UnsupportedOperationException();
			}

		};
		template.set(new LockTemplate(new LockBackends(this.backend, this.backend), LongTtl.settings("app"),
				List.of(observer), Runnable::run, (event) -> {
				}));
		assertThatExceptionOfType(UnsupportedOperationException.class)
			.isThrownBy(() -> template.get().execute("k", (lease) -> null));
		assertThat(idle).containsExactly(false);
		assertThat(template.get().isIdle()).isTrue();
		template.get().close();
	}

	@Test
	void lockCountsAsHeldWhileItIsReleased() {
		List<Boolean> idle = new CopyOnWriteArrayList<>();
		this.template.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS), (lease) -> {
			this.backend.onRequest = () -> idle.add(this.template.isIdle());
			return null;
		});
		assertThat(idle).containsExactly(false);
		assertThat(this.template.isIdle()).isTrue();
	}

	@Test
	void aProcessThatIsRestoredTakesLocksUnderOtherIdentities() {
		LockShutdown shutdown = new LockShutdown(this.template, Duration.ofMinutes(1));
		shutdown.start();
		String before = owner();
		shutdown.stop();
		shutdown.start();
		assertThat(startOfRandomPart(owner())).isNotEqualTo(startOfRandomPart(before));
	}

	private static String startOfRandomPart(String owner) {
		return owner.substring(owner.lastIndexOf(' ')).substring(0, 18);
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void leaseThatOutlivesTheGracePeriodIsLostAndItsEntryStaysUntilItEnds(LockMode mode) {
		LockRequest request = LockRequest.of("k").withMode(mode);
		LockShutdown shutdown = new LockShutdown(this.template, Duration.ofMillis(50));
		shutdown.start();
		AtomicReference<Boolean> validAfterwards = new AtomicReference<>();
		ThrowingCallable criticalSection = () -> this.template.execute(request, (lease) -> {
			CompletableFuture<Void> stopped = new CompletableFuture<>();

			shutdown.stop(() -> stopped.complete(null));
			stopped.join();
			validAfterwards.set(lease.isValid());
			assertThat(isFree(mode)).isFalse();
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> this.template.acquire("other"))
				.withMessageContaining("shutting down");
			return null;
		});
		if (mode == LockMode.CORRECTNESS) {
			assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(criticalSection)
				.withMessageContainingAll("'k'", "the application stopped");
		}
		else {
			assertThatNoException().isThrownBy(criticalSection);
		}
		assertThat(validAfterwards).hasValue(false);
		assertThat(isFree(mode)).isTrue();
		shutdown.start();
		this.template.acquire("other").close();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void leaseThatIsClosedAfterTheGracePeriodIsReleasedUnlessItHasAMinHold(boolean kept) {
		LockLease lease = this.template.acquireDetached(LockRequest.of("k"));
		lease.extend(LongTtl.VALUE, kept ? LongTtl.VALUE : Duration.ZERO);
		outlastGracePeriod();
		assertThat(isFree(LockMode.EFFICIENCY)).isFalse();
		lease.close();
		assertThat(isFree(LockMode.EFFICIENCY)).isEqualTo(!kept);
	}

	@Test
	void lastReaderThatIsClosedAfterTheGracePeriodReleasesTheLock() {
		LockTemplate readers = new LockTemplate(this.backend.store, LongTtl.settings("app"));
		LockLease first = readers.acquireDetached(LockRequest.of("k").withShared(true));
		LockLease second = readers.acquireDetached(LockRequest.of("k").withShared(true));
		readers.endLeases().join();
		first.close();
		assertThat(isFree(LockMode.EFFICIENCY)).isFalse();
		second.close();
		assertThat(isFree(LockMode.EFFICIENCY)).isTrue();
		readers.close();
	}

	/** The connections close next. */
	@Test
	void releaseAfterTheGracePeriodWaitsForTheStore() {
		LockLease lease = this.template.acquireDetached(LockRequest.of("k"));
		outlastGracePeriod();
		CompletableFuture<Void> answer = new CompletableFuture<>();
		this.backend.releaseAnswers = answer;
		CompletableFuture<Void> closed = CompletableFuture.runAsync(lease::close);
		await().until(() -> this.backend.released.size() == 1);
		assertThatExceptionOfType(TimeoutException.class).isThrownBy(() -> closed.get(100, TimeUnit.MILLISECONDS));
		answer.complete(null);
		closed.join();
	}

	private void outlastGracePeriod() {
		CompletableFuture<Void> stopped = new CompletableFuture<>();
		new LockShutdown(this.template, Duration.ofMillis(50)).stop(() -> stopped.complete(null));
		stopped.join();
	}

	@Test
	void callerThatWaitsBehindSuchALeaseIsRefused() {
		LockShutdown shutdown = new LockShutdown(this.template, Duration.ofMillis(50));
		shutdown.start();
		LockLease running = this.template.acquireDetached(LockRequest.of("k"));
		CompletableFuture<Boolean> waiter = CompletableFuture.supplyAsync(
				() -> this.template.execute(LockRequest.of("k").withWaitTime(Duration.ofHours(1)), (lease) -> true));
		await().until(() -> this.template.locks().size() == 2);

		shutdown.stop(() -> {
		});

		assertThat(waiter).failsWithin(Duration.ofSeconds(20))
			.withThrowableThat()
			.withCauseInstanceOf(LockUnavailableException.class);
		await().until(() -> !running.isValid());
		assertThat(isFree(LockMode.EFFICIENCY)).isFalse();
	}

	@Test
	void gracePeriodBeginsWhenTheContextBeginsToClose() {
		LockShutdown shutdown = new LockShutdown(this.template, Duration.ofMinutes(1));
		GenericApplicationContext context = new GenericApplicationContext();
		shutdown.setApplicationContext(context);
		shutdown.start();
		// A child context tells its parent too
		shutdown.onApplicationEvent(new ContextClosedEvent(new GenericApplicationContext(context)));
		long before = shutdown.deadline();
		assertThat(shutdown.deadline()).isGreaterThan(before);
		shutdown.onApplicationEvent(new ContextClosedEvent(context));
		long deadline = shutdown.deadline();
		assertThat(shutdown.deadline()).isEqualTo(deadline);
		shutdown.start();
		assertThat(shutdown.deadline()).isGreaterThan(deadline);
	}

	private boolean isFree(LockMode mode) {
		LockAttempt attempt = new LockAttempt("app:{k}", "another", mode, Duration.ofSeconds(1), "");
		return this.backend.store.acquire(attempt).toCompletableFuture().join() instanceof Acquisition.Granted;
	}

	private String owner() {
		return this.template.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS),
				(lease) -> lease.fencingToken().owner());
	}

}
