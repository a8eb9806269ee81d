package org.lockspring.composition;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

/** An {@code @Async} deposit with its own lock, which its submitter has passed to it. */
@Tag("extended")
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class TaskLockTests {

	private static final String REPORT = "LeaseTaskDecorator has passed";

	private final ApplicationContextRunner application = Wallets.withDefaults(Tasks.class);

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void taskWaitsUntilItsSubmitterHasCommitted(boolean insideTransaction, CapturedOutput output) {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			List<Task> tasks = new ArrayList<>();
			Runnable deposit = () -> wallets.inTransaction(() -> wallets.add(1, () -> {
				tasks.add(Task.start(context, () -> wallets.inTransaction(() -> wallets.add(10))));
				tasks.get(0).spinUntilItWaits();
			}));
			if (insideTransaction) {
				context.getBean(TransactionTemplate.class).executeWithoutResult((status) -> {
					deposit.run();
					tasks.get(0).spinUntilItWaits();
				});
			}
			else {
				deposit.run();
			}
			tasks.get(0).result().join();
			assertThat(wallets.balance()).isEqualTo(111);
		});
		assertThat(output).doesNotContain(REPORT);
	}

	@Test
	void tasksExcludeEachOther() {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			List<Task> tasks = new ArrayList<>();
			wallets.inTransaction(() -> Stream
				.generate(() -> Task.start(context, () -> wallets.inTransaction(() -> wallets.add(10, Thread::yield))))
				.limit(8)
				.forEach(tasks::add));
			tasks.forEach((task) -> task.result().join());
			assertThat(wallets.balance()).isEqualTo(180);
		});
	}

	@Tag("slow")
	@Test
	void taskWaitsWhileItsSubmitterWaitsLongForAnotherFuture(CapturedOutput output) {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			List<Task> tasks = new ArrayList<>();

			wallets.inTransaction(() -> wallets.add(1, () -> {
				tasks.add(Task.start(context, () -> wallets.inTransaction(() -> wallets.add(10))));
				new CompletableFuture<String>().completeOnTimeout("response", 2, TimeUnit.SECONDS).join();
			}));

			tasks.get(0).result().join();
			assertThat(wallets.balance()).isEqualTo(111);
		});
		assertThat(output).doesNotContain(REPORT);
	}

	@Test
	void submitterThatJoinsItsTaskGetsARemedyThatWorks() {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockRequest request = LockRequest.of(Wallets.KEY)
				.withMode(LockMode.CORRECTNESS)
				.withTtl(Duration.ofSeconds(1));
			Runnable locked = () -> wallets.inTransaction(() -> wallets.add(10));

			assertThatException()
				.isThrownBy(() -> locks.execute(request, (lease) -> Task.start(context, locked).result().join()))
				.havingCause()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.withMessageContainingAll(REPORT, "remove the task's own lock", "waitTime = \"5m\"");
			assertThat(wallets.balance()).isEqualTo(100);
			// The task's future completes before its thread has left the lock
			await().until(() -> !locks.isLocked(Wallets.KEY));

			Runnable unlocked = () -> context.getBean(TransactionTemplate.class)
				.executeWithoutResult((status) -> wallets.add(10));
			wallets.withoutTransaction(() -> Task.start(context, unlocked).result().join());
			assertThat(wallets.balance()).isEqualTo(110);
		});
	}

	@Test
	void taskWhoseTransactionPrecedesItsLockIsReported(CapturedOutput output) {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			CompletableFuture<Boolean> left = new CompletableFuture<>();
			Task task = context.getBean(LockTemplate.class)
				.execute(LockRequest.of(Wallets.KEY).withMode(LockMode.CORRECTNESS), (lease) -> Task.start(context,
						() -> context.getBean(TransactionTemplate.class).executeWithoutResult((status) -> {
							left.join();
							wallets.inTransaction(() -> wallets.add(10));
						})));
			left.complete(true);
			task.result().join();
		});
		assertThat(output).contains(REPORT, "inside a transaction");
	}

	private record Task(CompletableFuture<Thread> thread, CompletableFuture<Boolean> result) {

		static Task start(ApplicationContext context, Runnable work) {
			CompletableFuture<Thread> thread = new CompletableFuture<>();
			return new Task(thread, context.getBean(Tasks.class).run(() -> {
				thread.complete(Thread.currentThread());
				work.run();
			}));
		}

		void spinUntilItWaits() {
			while (!this.result.isDone() && this.thread.join().getState() != Thread.State.WAITING) {
				Thread.onSpinWait();
			}
		}

	}

	@EnableAsync
	static class Tasks {

		@Bean
		static SimpleAsyncTaskExecutor taskExecutor() {
			SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
			executor.setTaskDecorator(new LeaseTaskDecorator());
			return executor;
		}

		@Async
		public CompletableFuture<Boolean> run(Runnable work) {
			work.run();
			return CompletableFuture.completedFuture(true);
		}

	}

}
