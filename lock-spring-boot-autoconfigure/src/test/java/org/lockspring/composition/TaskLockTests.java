package org.lockspring.composition;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.assumption.LockMistakes;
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

/** An {@code @Async} deposit with its own lock, which its submitter has passed to it. */
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class TaskLockTests {

	private static final String REPORT = "LeaseTaskDecorator has passed";

	private final ApplicationContextRunner application = Wallets.application("memory", Tasks.class)
		.withPropertyValues("lock.wait-time=5m", "lock.on-mistake=fail");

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
	void submitterThatWaitsForItsTasksGetsAllTheirDeposits(CapturedOutput output) {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.withoutTransaction(
					() -> Stream.generate(() -> Task.start(context, () -> wallets.inTransaction(() -> wallets.add(10))))
						.limit(8)
						.toList()
						.forEach((task) -> task.result().join()));
			assertThat(wallets.balance()).isEqualTo(180);
		});
		assertThat(output.getOut().lines().filter((line) -> line.contains(REPORT))).singleElement()
			.asString()
			.contains("WARN", "Wallets#inTransaction", "waits for a future", "remove the task's own lock");
	}

	@ParameterizedTest
	@CsvSource({ "warn, 110", "fail, 100" })
	void submitterThatIdlesUnderTheLockIsAMistake(String reaction, int balance) {
		this.application.withPropertyValues("lock.on-mistake=" + reaction).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Semaphore ended = new Semaphore(0);
			wallets.inTransaction(() -> {
				var unused = Task.start(context, () -> wallets.inTransaction(() -> wallets.add(10)))
					.result()
					.whenComplete((done, ex) -> ended.release());
				ended.acquireUninterruptibly();
			});
			assertThat(wallets.balance()).isEqualTo(balance);
			assertThat(context.getBean(LockMistakes.class).list()).singleElement().asString().contains(REPORT);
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

		/** A submitter that parked would look as if it waited for the task. */
		void spinUntilItWaits() {
			spinUntil(Thread.State.RUNNABLE);
			spinUntil(Thread.State.TIMED_WAITING);
		}

		private void spinUntil(Thread.State state) {
			while (!this.result.isDone() && !(this.thread.isDone() && this.thread.join().getState() == state)) {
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
