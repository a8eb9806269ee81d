package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** A caller whose lock was lost is told if its work may have taken effect. */
class UnknownOutcomeTests {

	private static final LockRequest REQUEST = LockRequest.of("k")
		.withMode(LockMode.CORRECTNESS)
		.withTtl(Duration.ofHours(1));

	private final ControlledBackend backend = new ControlledBackend(new MemoryLockBackend());

	private final LockTemplate locks = new LockTemplate(this.backend, new LockSettings("app"));

	@AfterEach
	void close() {
		this.locks.close();
	}

	@Test
	void lossAfterAnEarlierCommitDoesNotInviteARetry() {
		for (RuntimeException loss : List.of(new LockLostException("lost"),
				new StaleFencingTokenException("k", new FencingToken(1), new FencingToken(2), "overtaken"))) {
			assertThatExceptionOfType(LockOutcomeUnknownException.class)
				.isThrownBy(() -> this.locks.execute(REQUEST, (outer) -> {
					try (LockLease inner = this.locks.acquire(REQUEST)) {
						((ManagedLease) inner).committed(false);
					}
					throw loss;
				}))
				.withCause(loss);
		}
	}

	@Test
	void unfencedCallWaitsForTheReleaseResponseThatRevealsTheLoss() {
		CompletableFuture<Boolean> response = new CompletableFuture<>();
		this.backend.releaseAnswers = response;
		FutureTask<String> call = new FutureTask<>(() -> this.locks.execute(REQUEST, (lease) -> {
			this.backend.store.reset();
			return "done";
		}));
		Thread caller = new Thread(call);
		caller.start();
		try {
			await().until(() -> call.isDone()
					|| (!this.backend.released.isEmpty() && caller.getState() == Thread.State.WAITING));
		}
		finally {
			response.complete(true);
		}
		assertThatExceptionOfType(ExecutionException.class).isThrownBy(() -> call.get(1, TimeUnit.MINUTES))
			.withCauseInstanceOf(LockOutcomeUnknownException.class);
	}

}
