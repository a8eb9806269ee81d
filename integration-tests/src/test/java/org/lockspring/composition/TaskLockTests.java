package org.lockspring.composition;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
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
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** An {@code @Async} deposit with its own lock, which its submitter has passed to it. */
@Tag("extended")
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
		assertThat(output).doesNotContain(REPORT);
	}

	@Tag("slow")
	@ParameterizedTest
	@ValueSource(strings = { "get", "allOf", "continued", "decorated by hand" })
	void submitterThatWaitsForItsTaskInAnyWayIsNotRefused(String way) {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Runnable deposit = () -> wallets.inTransaction(() -> wallets.add(10));
			Callable<Object> submit = () -> switch (way) {
				case "get" -> context.getBean(SimpleAsyncTaskExecutor.class).submit(deposit).get();
				case "allOf" ->
					CompletableFuture.allOf(Task.start(context, deposit).result(), Task.start(context, () -> {
					}).result()).join();
				case "continued" -> Task.start(context, deposit).result().thenApplyAsync(String::valueOf).join();
				default -> CompletableFuture.runAsync(new LeaseTaskDecorator().decorate(deposit)).join();
			};
			for (int call = 0; call < 2; call++) {
				wallets.inTransaction(() -> {
					assertThatNoException().isThrownBy(submit::call);
					wallets.add(1);
				});
			}

			assertThat(wallets.balance()).isEqualTo(122);
			assertThat(LockMistakes.of(context).list()).isEmpty();
		});
	}

	@Test
	void taskWaitsWhileItsSubmitterWaitsForAnotherFuture(CapturedOutput output) {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			List<Task> tasks = new ArrayList<>();

			wallets.inTransaction(() -> wallets.add(1, () -> {
				tasks.add(Task.start(context, () -> wallets.inTransaction(() -> wallets.add(10))));
				new CompletableFuture<String>().completeOnTimeout("response", 300, TimeUnit.MILLISECONDS).join();
			}));

			tasks.get(0).result().join();
			assertThat(wallets.balance()).isEqualTo(111);
		});
		assertThat(output).doesNotContain(REPORT);
	}

	/**
	 * The other future completes during the task's critical section, or long after it.
	 */
	@Tag("slow")
	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void submitterThatHasWaitedLongForAnotherFutureCannotCommit(boolean duringTheTask) {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			CompletableFuture<String> response = new CompletableFuture<>();
			List<Task> tasks = new ArrayList<>();
			Runnable deposit = () -> {
				wallets.add(10);
				var unused = duringTheTask ? response.complete("response")
						: response.completeOnTimeout("response", 2, TimeUnit.SECONDS);
			};

			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> wallets.inTransaction(() -> wallets.add(1, () -> {
					tasks.add(Task.start(context, () -> wallets.inTransaction(deposit)));
					response.join();
				})))
				.withMessageContaining("waited for something else");

			tasks.get(0).result().join();
			assertThat(wallets.balance()).isEqualTo(110);
		});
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
			assertThat(LockMistakes.of(context).list()).singleElement().asString().contains(REPORT);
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
