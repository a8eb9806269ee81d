package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.memory.MemoryLockBackend;

import static org.assertj.core.api.Assertions.assertThat;

/** How long a process may keep a lock among its own callers. */
class HandOverTimeTests {

	private static final long MAX_TIME = Duration.ofMillis(50).toNanos();

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockStateMachine line = new LockStateMachine("app:{k}",
			Lines.rules(new Limits(true, 1000, Duration.ofNanos(MAX_TIME))));

	private final TestCaller first = new TestCaller("first");

	private final TestCaller second = new TestCaller("second");

	@Test
	void timeThatWasWaitedForTheStoreDoesNotCount() {
		long grantedAt = 3 * MAX_TIME;
		grantToFirst(grantedAt);
		assertThat(this.line.on(new Event.Leave(this.first, true), grantedAt + MAX_TIME)).singleElement()
			.isInstanceOfSatisfying(Effect.Acquire.class, (handOver) -> {
				assertThat(handOver.caller()).isEqualTo(this.second);
				assertThat(handOver.replaced()).isNotNull();
			});
	}

	@Test
	void lockThatWasKeptForLongIsReleasedFirst() {
		grantToFirst(0);
		assertThat(this.line.on(new Event.Leave(this.first, true), MAX_TIME + 1)).singleElement()
			.isInstanceOf(Effect.Release.class);
	}

	@Test
	void entryIsNotKeptAfterAHandOverThatFindsTheLockBusy() {
		grantToFirst(0);
		Effect.Acquire handOver = (Effect.Acquire) this.line.on(new Event.Leave(this.first, true), 1).get(0);
		assertThat(this.line.on(new Event.Answered(handOver.attempt(), new Acquisition.Busy(null, null), null, 1), 2))
			.containsExactly(new Effect.Release(handOver.replaced().attempt(), handOver.replaced().entry()));
		assertThat(this.line.on(new Event.Released(handOver.replaced().attempt(), true), 3)).singleElement()
			.isInstanceOf(Effect.Acquire.class);
	}

	private void grantToFirst(long time) {
		Effect.Acquire request = (Effect.Acquire) this.line.on(new Event.Enter(this.first), 0).get(0);
		this.line.on(new Event.Enter(this.second), 0);
		Acquisition answer = this.store.acquire(request.attempt()).toCompletableFuture().join();
		List<Effect> effects = this.line.on(new Event.Answered(request.attempt(), answer, null, 0), time);
		assertThat(effects).hasOnlyElementsOfType(Effect.Grant.class);
	}

	private record TestCaller(String name) implements Caller {

		@Override
		public LockRequest request() {
			return LockRequest.of("k")
				.withMode(LockMode.CORRECTNESS)
				.withTtl(Duration.ofSeconds(30))
				.withWaitTime(Duration.ofMinutes(1))
				.withMaxHold(Duration.ofHours(1));
		}

		@Override
		public long deadline() {
			return Duration.ofMinutes(1).toNanos();
		}

	}

}
