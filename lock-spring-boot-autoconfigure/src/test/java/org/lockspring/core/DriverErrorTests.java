package org.lockspring.core;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.BDDMockito.willAnswer;
import static org.mockito.Mockito.mock;

/** An error inside the engine answers the callers, and leaves the lock usable. */
class DriverErrorTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withWaitTime(Duration.ofHours(1));

	private final Error error = new Error("broken");

	private final VirtualTime time = new VirtualTime();

	private final MemoryLockBackend store = this.time.store();

	private final AtomicBoolean brokenEntry = new AtomicBoolean();

	private Function<LockAttempt, CompletionStage<Acquisition>> acquisition = (attempt) -> this.store.acquire(attempt)
		.thenApply((answer) -> (answer instanceof Acquisition.Granted granted)
				? new Acquisition.Granted(fragile(granted.entry())) : answer);

	private final ControlledBackend backend = new ControlledBackend(this.store) {

		@Override
		public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
			return DriverErrorTests.this.acquisition.apply(attempt);
		}

	};

	private final LockTemplate template = this.time.template(this.backend, LongTtl.settings("app"));

	private LockEntry fragile(LockEntry entry) {
		LockEntry fragile = mock(LockEntry.class, delegatesTo(entry));
		willAnswer((call) -> {
			if (this.brokenEntry.get()) {
				throw this.error;
			}
			return Long.MAX_VALUE;
		}).given(fragile).sessionNanos();
		return fragile;
	}

	@Test
	void errorWhileTheGrantIsHandledReachesTheCallerAndReleasesTheEntry() {
		CompletableFuture<Void> network = new CompletableFuture<>();
		var immediate = this.acquisition;
		this.acquisition = (attempt) -> network.thenCompose((open) -> immediate.apply(attempt));
		List<CompletableFuture<String>> callers = List.of(subscribe(), subscribe());
		this.brokenEntry.set(true);
		network.complete(null);
		callers.forEach(this::assertReceivesTheError);
		assertRecovers();
	}

	@Test
	void errorWhileTheLockIsHeldEndsTheLeaseAndReachesTheWaiters() {
		LockLease held = this.template.acquireDetached(REQUEST);
		CompletableFuture<String> waiting = subscribe();
		this.brokenEntry.set(true);
		this.time.advance(LongTtl.VALUE.dividedBy(3));
		assertReceivesTheError(waiting);
		assertThat(((ManagedLease) held).loss()).isCompletedWithValueMatching(
				(lost) -> lost.getMessage().contains("'k'") && lost.getMessage().contains("broken"));
		held.close();
		assertRecovers();
	}

	@Test
	void errorDuringTheHandOverReachesTheNextCallerAndNotTheResultOfTheFormer() {
		LockLease held = this.template.acquireDetached(REQUEST);
		CompletableFuture<String> next = subscribe();
		this.brokenEntry.set(true);
		held.release();
		assertReceivesTheError(next);
		assertRecovers();
	}

	@Test
	void backendThatReturnsNoStageFailsTheCall() {
		this.acquisition = (attempt) -> null;
		assertThat(subscribe()).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining("lock backend");
		assertThat(this.template.isIdle()).isTrue();
	}

	@Test
	void checkedExceptionOfABackendMeansThatTheStoreIsUnavailable() {
		IOException failure = new IOException("reset");
		this.acquisition = (attempt) -> CompletableFuture.failedFuture(failure);
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> this.template.acquire(REQUEST))
			.withMessageContaining("'k'")
			.withCause(failure);
	}

	private CompletableFuture<String> subscribe() {
		return new ReactiveLockTemplate(this.template).execute(REQUEST, (lease) -> Mono.just("ran")).toFuture();
	}

	private void assertReceivesTheError(CompletableFuture<String> caller) {
		assertThat(caller).failsWithin(Duration.ZERO).withThrowableThat().havingCause().isSameAs(this.error);
	}

	private void assertRecovers() {
		this.brokenEntry.set(false);
		assertThat(this.store.findAll("", 1)).isEmpty();
		assertThat(this.template.isIdle()).isTrue();
		assertThat(subscribe()).isCompletedWithValue("ran");
	}

}
