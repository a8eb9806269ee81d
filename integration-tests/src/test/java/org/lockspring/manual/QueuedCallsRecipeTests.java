package org.lockspring.manual;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The guide's recipe for {@code @Async} calls that are queued at the shutdown. */
@Tag("slow")
class QueuedCallsRecipeTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(TaskExecutionAutoConfiguration.class, LockAutoConfiguration.class,
				LockAnnotationAutoConfiguration.class))
		.withUserConfiguration(Jobs.class)
		.withPropertyValues("lock.namespace=shop", "lock.efficiency.backend=memory", "lock.correctness.backend=memory",
				"spring.lifecycle.timeout-per-shutdown-phase=500ms",
				"spring.task.execution.shutdown.await-termination=true",
				"spring.task.execution.shutdown.await-termination-period=1m");

	@Test
	void allCallsRunAndKeepTheirLocksBeyondTheGracePeriod() {
		this.runner.withUserConfiguration(Recipe.class)
			.run((context) -> assertThat(queueAndClose(context, Duration.ofSeconds(1)))
				.allSatisfy((call) -> assertThat(call).isCompletedWithValue(true)));
	}

	@Test
	void refusalNamesTheRecipe() {
		this.runner
			.run((context) -> assertThat(queueAndClose(context, Duration.ZERO).get(79)).failsWithin(Duration.ZERO)
				.withThrowableThat()
				.withMessageContainingAll("shutting down", "ContextClosedEvent"));
	}

	private static List<CompletableFuture<Boolean>> queueAndClose(ConfigurableApplicationContext context,
			Duration overtime) {
		ThreadPoolExecutor executor = context.getBean(ThreadPoolTaskExecutor.class).getThreadPoolExecutor();
		CompletableFuture<?> end = CompletableFuture
			.runAsync(() -> await().during(overtime).until(executor::isShutdown), new SimpleAsyncTaskExecutor());
		List<CompletableFuture<Boolean>> calls = IntStream.range(0, 80)
			.mapToObj((id) -> context.getBean(Jobs.class).run(id, end))
			.toList();
		context.close();
		return calls;
	}

	@EnableAsync
	static class Jobs {

		@Async
		@DistributedLock(key = "job:#{#id}")
		public CompletableFuture<Boolean> run(int id, CompletableFuture<?> end) {
			end.join();
			return CompletableFuture.completedFuture(CurrentLock.leases().get(0).isValid());
		}

	}

	static class Recipe {

		@Bean
		ApplicationListener<ContextClosedEvent> finishQueuedCalls(ApplicationContext context,
				List<ThreadPoolTaskExecutor> executors) {
			return (event) -> {
				if (event.getApplicationContext().equals(context)) {
					executors.forEach(ThreadPoolTaskExecutor::shutdown);
				}
			};
		}

	}

}
