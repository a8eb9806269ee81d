package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Several locks, of which one cannot be had. */
class GroupAcquisitionTests {

	private static final Duration LONG = Duration.ofSeconds(20);

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final ControlledBackend backend = new ControlledBackend(this.store);

	/** Another process. */
	private final LockTemplate other = new LockTemplate(this.store, LongTtl.settings("app"));

	private final LockTemplate template = new LockTemplate(this.backend, LongTtl.settings("app"));

	@AfterEach
	void nothingIsLeftBehind() {
		await().until(this.template::isIdle);
		this.template.close();
		this.other.close();
	}

	private static List<LockRequest> requests(String... keys) {
		return Stream.of(keys).map((key) -> LockRequest.of(key).withWaitTime(LONG)).toList();
	}

	@Test
	void nothingIsKeptIfALaterOneIsHeldByAnotherProcess() {
		this.other.execute("b", (held) -> {
			assertThatBusy();
			assertThat(this.template.isIdle()).isTrue();
			assertThat(this.other.tryExecute("a", (lease) -> "free")).contains("free");
			return null;
		});
	}

	@Test
	void nothingIsKeptIfALaterOneIsHeldByThisProcess() {
		this.template.execute("b", (held) -> {
			CompletableFuture.runAsync(this::assertThatBusy).join();
			assertThat(this.template.tryExecute("a", (lease) -> "free")).contains("free");
			assertThat(held.isValid()).isTrue();
			return null;
		});
	}

	private void assertThatBusy() {
		// What no body has run with is not kept for its shortest hold
		List<LockRequest> requests = Stream.of("a", "b", "c")
			.map((key) -> LockRequest.of(key).withMinHold(LONG))
			.toList();
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.template.executeAll(requests, (lease) -> null))
			.withMessageContaining("'b'");
	}

	@Test
	void freeLockStaysFreeWhileACallerWaitsForAnother() {
		LockLease held = this.other.acquire("b");
		CompletableFuture<String> waiting = CompletableFuture
			.supplyAsync(() -> this.template.executeAll(requests("a", "b"), (lease) -> "ran"));
		await()
			.until(() -> this.backend.attempts.stream().filter((attempt) -> attempt.name().contains("b")).count() > 1);
		assertThat(this.template.tryExecute("a", (lease) -> "free")).contains("free");
		assertThat(this.other.tryExecute("a", (lease) -> "free")).contains("free");
		held.close();
		assertThat(waiting).succeedsWithin(LONG).isEqualTo("ran");
	}

	@Test
	void callersWithTheSameLocksDoNotBlockEachOther() {
		Stream<CompletableFuture<Integer>> callers = Stream
			.of(requests("a", "b"), requests("b", "a"), requests("b", "c"))
			.map((requests) -> CompletableFuture.supplyAsync(() -> {
				for (int i = 0; i < 50; i++) {
					this.template.executeAll(requests, (lease) -> null);
				}
				return 50;
			}));
		assertThat(callers.toList()).allSatisfy((caller) -> assertThat(caller).succeedsWithin(LONG));
	}

	@Test
	void callerOfManyLocksIsServedAlthoughOthersKeepThemBusy() {
		AtomicBoolean served = new AtomicBoolean();
		String[] keys = { "a", "b", "c", "d" };
		CountDownLatch busy = new CountDownLatch(keys.length);
		List<CompletableFuture<Void>> others = Stream.of(keys)
			.flatMap((key) -> Stream.of(key, key))
			.map((key) -> CompletableFuture.runAsync(() -> {
				while (!served.get()) {
					this.template.execute(LockRequest.of(key).withWaitTime(LONG), (lease) -> {
						busy.countDown();
						Thread.yield();
						return null;
					});
				}
			}, (work) -> new Thread(work).start()))
			.toList();
		assertThat(catchThrowable(busy::await)).isNull();
		try {
			String result = this.template.executeAll(requests(keys), (lease) -> "ran");
			assertThat(result).isEqualTo("ran");
		}
		finally {
			served.set(true);
		}
		others.forEach(CompletableFuture::join);
	}

}
