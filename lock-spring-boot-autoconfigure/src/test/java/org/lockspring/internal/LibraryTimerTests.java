package org.lockspring.internal;

import java.time.Duration;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.lockspring.testing.Repetitions;

import org.springframework.core.task.VirtualThreadTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("extended")
class LibraryTimerTests {

	private static final Duration PATIENCE = Duration.ofSeconds(20);

	private static final Duration NEVER = Duration.ofMillis(Long.MAX_VALUE);

	private final CompletableFuture<Boolean> end = new CompletableFuture<>();

	@AfterEach
	void releaseThreads() {
		this.end.complete(true);
	}

	@Test
	void blockedTaskDelaysNoOther() {
		var unused = LibraryTimer.schedule(0, this.end::join);
		assertThat(Timeouts.after(Duration.ofMillis(1))).succeedsWithin(PATIENCE);
	}

	@Test
	void eachTaskRunsOnceAndNotEarly() {
		Random random = new Random(Repetitions.seed(1));
		Queue<Long> lateness = new ConcurrentLinkedQueue<>();
		CompletableFuture<Boolean> never = Timeouts.after(NEVER);
		random.longs(2000, -1_000_000, 20_000_000).parallel().forEach((delay) -> {
			long due = System.nanoTime() + delay;
			var unused = LibraryTimer.schedule(delay, Runnable::run, () -> lateness.add(System.nanoTime() - due));
		});
		assertThat(Timeouts.after(Duration.ofMillis(20))).succeedsWithin(PATIENCE);
		assertThat(lateness).hasSize(2000).allMatch((late) -> late >= 0);
		assertThat(never.cancel(false)).isTrue();
	}

	@Test
	void taskWaitsUntilAThreadCanBeStarted() {
		AtomicInteger attempts = new AtomicInteger();
		var unused = LibraryTimer.schedule(0, (task) -> {
			if (attempts.incrementAndGet() < 3) {
				throw new OutOfMemoryError("unable to create native thread");
			}
			task.run();
		}, () -> this.end.complete(true));
		assertThat(this.end).succeedsWithin(PATIENCE);
	}

	@Test
	void noAlarmIsLostWhileTheThreadEnds() {
		Alarms alarms = new Alarms(new DaemonThreads("timer", null), Duration.ZERO);
		for (int i = 0; i < 500; i++) {
			Future<?> alarm = alarms.set(0, Thread::onSpinWait);
			long start = System.nanoTime();
			// A parked thread would come too late for the race
			while (!alarm.isDone() && System.nanoTime() - start < PATIENCE.toNanos()) {
				Thread.onSpinWait();
			}
			if (!alarm.isDone()) {
				throw new AssertionError("Alarm " + i + " is lost");
			}
		}
	}

	/** One that queued for a lock of the timer would never get a carrier again. */
	@Test
	@EnabledForJreRange(min = JRE.JAVA_21)
	void starvedVirtualThreadDoesNotStopTheTimer() {
		Executor virtual = new VirtualThreadTaskExecutor();
		Runnable scheduling = () -> untilTheEnd(() -> Timeouts.after(NEVER).cancel(false));
		new Thread(scheduling).start();
		virtual.execute(scheduling);
		for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
			virtual.execute(() -> untilTheEnd(Thread::onSpinWait));
		}
		assertThat(CompletableFuture.runAsync(() -> {
			for (int i = 0; i < 50; i++) {
				Timeouts.after(Duration.ofMillis(10)).join();
			}
		})).succeedsWithin(PATIENCE);
	}

	/** A monitor that chooses it as the next owner would block the other callers. */
	@Test
	@EnabledForJreRange(min = JRE.JAVA_21)
	void starvedVirtualThreadKeepsNobodyFromCreatingAThread() {
		Executor virtual = new VirtualThreadTaskExecutor();
		DaemonThreads threads = new DaemonThreads("unstarted", null);
		long start = System.nanoTime();
		Runnable creating = () -> {
			while (System.nanoTime() - start < Duration.ofSeconds(1).toNanos()) {
				var unused = threads.newThread(Thread::onSpinWait);
			}
		};
		CompletableFuture<?>[] callers = new CompletableFuture<?>[3];
		for (int i = 0; i < callers.length; i++) {
			callers[i] = CompletableFuture.runAsync(creating, (task) -> new Thread(task).start());
		}
		virtual.execute(creating);
		for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
			virtual.execute(() -> untilTheEnd(Thread::onSpinWait));
		}
		assertThat(CompletableFuture.allOf(callers)).succeedsWithin(PATIENCE);
	}

	private void untilTheEnd(Runnable step) {
		while (!this.end.isDone()) {
			step.run();
		}
	}

	@Test
	void interruptNeitherEndsAWaitNorGetsLost() {
		Thread.currentThread().interrupt();
		boolean done = Timeouts.await(Timeouts.after(Duration.ofMillis(20)), NEVER);
		assertThat(Thread.interrupted()).isTrue();
		assertThat(done).isTrue();
	}

}
