package org.lockspring.autoconfigure.internal.jdbc;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

@Tag("extended")
class PoolTurnsTests {

	private final PoolTurns turns = new PoolTurns(1, LongTtl.VALUE);

	@Test
	void requestWaitsUntilAnotherHasEndedEvenWithAFailure() {
		CompletableFuture<Boolean> ran = new CompletableFuture<>();
		Thread second = new Thread(() -> this.turns.run(() -> ran.complete(true)));
		assertThatIllegalStateException().isThrownBy(() -> this.turns.run(() -> {
			second.start();
			await().until(() -> ran.isDone() || second.getState() == Thread.State.TIMED_WAITING);
			assertThat(ran).isNotDone();
			throw new IllegalStateException();
		}));
		assertThat(ran).succeedsWithin(Duration.ofSeconds(30));
	}

	@Test
	void requestWithoutATurnRunsAnyway() {
		PoolTurns impatient = new PoolTurns(1, Duration.ofMillis(1));
		assertThat(impatient.<String>run(() -> impatient.run(() -> "ran"))).isEqualTo("ran");
	}

	@Test
	void interruptedRequestRunsAndStaysInterrupted() {
		Thread.currentThread().interrupt();
		assertThat(this.turns.<Boolean>run(Thread::interrupted)).isTrue();
	}

}
