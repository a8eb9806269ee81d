package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ForkJoinPool;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Callers that wait on the threads of the JVM's common pool. */
class CommonPoolWaitTests {

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	private final ForkJoinPool pool = ForkJoinPool.commonPool();

	private final Queue<BlockedCaller> waiting = new ConcurrentLinkedQueue<>();

	private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();

	private final List<CompletableFuture<String>> calls = new ArrayList<>();

	private volatile boolean granted;

	@AfterEach
	void grant() {
		this.granted = true;
		this.waiting.forEach((caller) -> caller.execute(() -> {
		}));
		assertThat(this.calls).allSatisfy((call) -> assertThat(call).succeedsWithin(PATIENCE));
	}

	@Test
	void queuedTasksStartOnlyAfterTheGrace() {
		// Earlier tests may have left spare threads
		int callers = Math.max(this.pool.getPoolSize(), this.pool.getParallelism()) + 1;
		long start = System.nanoTime();
		for (int i = 0; i < callers; i++) {
			call();
		}
		await().pollInterval(Duration.ofMillis(10)).until(() -> this.waiting.size() == callers);
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(CommonPoolWait.GRACE);
	}

	@Test
	void interruptEndsAWaitAfterTheGrace() {
		call();
		await().until(() -> this.threads.stream().anyMatch((thread) -> thread.getState() == Thread.State.WAITING));
		this.threads.forEach(Thread::interrupt);
		assertThat(this.calls.get(0)).succeedsWithin(PATIENCE).isEqualTo("interrupted");
	}

	@Test
	void poolOfTheApplicationKeepsItsSize() {
		ForkJoinPool own = new ForkJoinPool(1);
		try {
			assertThat(CompletableFuture.supplyAsync(() -> CommonPoolWait.ofCurrentThread(new BlockedCaller()), own))
				.succeedsWithin(PATIENCE)
				.isNull();
		}
		finally {
			own.shutdown();
		}
	}

	/** Before Java 25, a future would avoid a common pool that has one thread. */
	private void call() {
		CompletableFuture<String> result = new CompletableFuture<>();
		this.calls.add(result);
		this.pool.execute(() -> {
			BlockedCaller caller = new BlockedCaller();
			this.threads.add(Thread.currentThread());
			this.waiting.add(caller);
			try {
				caller.await(() -> this.granted, () -> {
				});
				result.complete("granted");
			}
			catch (InterruptedException ex) {
				result.complete("interrupted");
			}
		});
	}

}
