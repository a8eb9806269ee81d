package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.testing.LockMistakes;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

/** A task that requests the lock which {@link LeaseTaskDecorator} has passed to it. */
@Tag("extended")
class TaskTurnTests {

	private final LockstepTime time = new LockstepTime();

	private final LockTemplate locks = this.time.template(this.time.store(), new LockSettings("app"));

	@ParameterizedTest
	@CsvSource({ "0, 30", "45, 45" })
	void taskFailsAfterTheLongerOfItsWaitTimeAndTheTtl(int waitTime, int limit) {
		LockRequest request = LockRequest.of("k").withWaitTime(Duration.ofSeconds(waitTime));

		this.locks.executeWithoutResult("k", (submitter) -> {
			Future<String> task = submit(() -> this.locks.execute(request, (lease) -> "ran"));

			this.time.advance(Duration.ofSeconds(limit).minusNanos(1));
			assertThat(task).isNotDone();
			this.time.advance(Duration.ofNanos(1));
			assertThatException().isThrownBy(task::get).withCauseInstanceOf(InvalidLockDefinitionException.class);
		});
		// The task's thread leaves the lease after it has completed the future
		await().until(() -> !this.locks.isLocked("k"));
	}

	@Test
	void waitTimeThatCoversTheSubmittersWorkLetsTheTaskRun() throws Exception {
		LockRequest request = LockRequest.of("k").withWaitTime(Duration.ofMinutes(5));
		List<Future<String>> tasks = new ArrayList<>();

		this.locks.executeWithoutResult("k", (submitter) -> {
			tasks.add(submit(() -> this.locks.execute(request, (lease) -> "ran")));
			this.time.advance(Duration.ofMinutes(4));
			assertThat(tasks.get(0)).isNotDone();
		});

		assertThat(tasks.get(0).get()).isEqualTo("ran");
	}

	@Test
	void taskFindsTheLockBusyIfMistakesDoNotFail() throws Exception {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("reporter", LockMistakes.warning().reporter());
		this.locks.setBeanFactory(beans);

		Optional<String> result = this.locks.execute("k", (submitter) -> {
			Future<Optional<String>> task = submit(() -> this.locks.tryExecute("k", (lease) -> "ran"));
			this.time.advance(Duration.ofSeconds(30));
			return task.get();
		});

		assertThat(result).isEmpty();
	}

	@Test
	void taskWaitsForTheFutureOfItsSubmitter() throws Exception {
		CompletableFuture<String> work = new CompletableFuture<>();
		CompletableFuture<Future<Boolean>> task = new CompletableFuture<>();
		var unused = this.locks.executeAsync("k", (submitter) -> {
			task.complete(submit(() -> this.locks.execute("k", (lease) -> work.isDone())));
			return work;
		});
		this.time.advance(Duration.ofSeconds(29));

		work.complete("done");

		assertThat(task.get().get()).isTrue();
	}

	@Test
	void taskWaitsUntilItsSubmitterUnlocks() throws Exception {
		Lock lock = new LockRegistry(this.locks, LockMode.EFFICIENCY).obtain("k");
		Future<String> task;
		lock.lock();
		try {
			task = submit(() -> this.locks.execute("k", (lease) -> "ran"));
			this.time.advance(Duration.ofSeconds(29));
			assertThat(task).isNotDone();
		}
		finally {
			lock.unlock();
		}

		assertThat(task.get()).isEqualTo("ran");
	}

	@Test
	void eachTurnOfAnotherTaskBeginsTheWaitAnew() throws Exception {
		Semaphore entered = new Semaphore(0);
		Semaphore end = new Semaphore(0);
		List<Future<String>> tasks = new ArrayList<>();
		this.locks.executeWithoutResult("k", (submitter) -> {
			Stream.generate(() -> submit(() -> this.locks.execute("k", (lease) -> {
				entered.release();
				end.acquire();
				return "ran";
			}))).limit(3).forEach(tasks::add);
			this.time.advance(Duration.ofSeconds(20));
		});
		for (int i = 0; i < tasks.size(); i++) {
			entered.acquire();
			this.time.advance(Duration.ofSeconds(20));
			end.release();
		}

		for (Future<String> task : tasks) {
			assertThat(task.get()).isEqualTo("ran");
		}
	}

	/** The jobs of a leader share its lease in this way. */
	@Test
	void taskThatRunsWithTheHandleSharesTheLock() throws Exception {
		try (LockLease handle = this.locks.acquireDetached(LockRequest.of("k"))) {
			Callable<String> job = () -> CurrentLock.with(handle, () -> this.locks.execute("k", (lease) -> "ran"));

			Future<String> task = CurrentLock.with(handle, () -> submit(job));

			assertThat(task.get()).isEqualTo("ran");
		}
	}

	/** Return when the task waits, or has ended. */
	private <T> Future<T> submit(Callable<T> work) {
		FutureTask<T> task = new FutureTask<>(work);
		Thread thread = new Thread(new LeaseTaskDecorator().decorate(task));
		thread.setDaemon(true);
		thread.start();
		this.time.keepInStep(thread, () -> thread.getState() == Thread.State.WAITING);
		return task;
	}

}
