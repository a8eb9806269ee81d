package org.lockspring.core;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.support.CronTrigger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Tasks that Spring finishes at the shutdown get their locks. */
@Tag("slow")
@UsesServer("redis")
@Timeout(60)
class QueuedCallsTests {

	private static final String AWAIT = "spring.task.execution.shutdown.await-termination=true";

	private static final String PERIOD = "spring.task.execution.shutdown.await-termination-period=";

	private static final Duration PATIENCE = Duration.ofMinutes(10);

	private final CompletableFuture<Void> gate = new CompletableFuture<>();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(TaskExecutionAutoConfiguration.class, DataRedisAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
		.withUserConfiguration(Jobs.class)
		.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port(),
				"spring.application.name=queued-calls", "spring.task.execution.pool.core-size=1");

	@AfterEach
	void openGate() {
		this.gate.complete(null);
	}

	@Test
	void queuedCallsRunAndKeepTheirLocksBeyondTheGracePeriod() {
		this.runner.withPropertyValues(AWAIT, PERIOD + "10m", "spring.lifecycle.timeout-per-shutdown-phase=100ms")
			.run((context) -> assertAllRun(context, queue(context)));
	}

	@Test
	void queuedCallsRunWithoutAPeriod() {
		this.runner.withPropertyValues(AWAIT).run((context) -> assertAllRun(context, queue(context)));
	}

	/** Spring Boot uses this executor for virtual threads. */
	@Test
	void taskOnAThreadOfItsOwnGetsALockLater() {
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
		executor.setTaskTerminationTimeout(PATIENCE.toMillis());
		this.runner.withBean(SimpleAsyncTaskExecutor.class, () -> executor).run((context) -> {
			Supplier<Boolean> call = lockedCall(context);
			assertAllRun(context, List.of(executor.submit(() -> {
				this.gate.join();
				return call.get();
			})));
		});
	}

	@Test
	void schedulerRunsItsDueTasksAndDoesNotWaitForPeriodicOrCancelledOnes() {
		ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
		scheduler.setWaitForTasksToCompleteOnShutdown(true);
		scheduler.setAwaitTerminationMillis(PATIENCE.toMillis());
		this.runner.withBean(ThreadPoolTaskScheduler.class, () -> scheduler).run((context) -> {
			Supplier<Boolean> call = lockedCall(context);
			Runnable nothing = () -> {
			};
			Future<?> periodic = scheduler.scheduleAtFixedRate(nothing, Duration.ofMinutes(1));
			scheduler.schedule(nothing, Instant.now().plusSeconds(300)).cancel(false);
			scheduler.execute(this.gate::join);
			assertAllRun(context, List.of(scheduler.submit(call::get)));
			assertThat(periodic).isCancelled();
		});
	}

	@ParameterizedTest
	@ValueSource(classes = { CronJob.class, FixedRateJob.class, FixedDelayJob.class })
	void scheduledMethodIsCancelledButItsRunningCallKeepsTheLocks(Class<? extends ScheduledJob> type) {
		this.runner.withConfiguration(AutoConfigurations.of(TaskSchedulingAutoConfiguration.class))
			.withPropertyValues("spring.task.scheduling.shutdown.await-termination=true",
					"spring.task.scheduling.shutdown.await-termination-period=10m")
			.withBean(type)
			.run((context) -> {
				ScheduledJob job = context.getBean(type);
				CompletableFuture<Boolean> running = new CompletableFuture<>();
				Supplier<Boolean> call = lockedCall(context);
				AtomicInteger starts = new AtomicInteger();
				job.work = () -> {
					starts.incrementAndGet();
					this.gate.join();
					running.complete(call.get());
				};
				await().until(() -> starts.get() == 1);
				assertAllRun(context, List.of(running));
				assertThat(starts).hasValue(1);
			});
	}

	@Test
	void tasksThatRepeatWithoutAnAnnotationDoNotDelayTheShutdown() {
		ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
		scheduler.setWaitForTasksToCompleteOnShutdown(true);
		scheduler.setAwaitTerminationMillis(PATIENCE.toMillis());
		this.runner.withBean(ThreadPoolTaskScheduler.class, () -> scheduler).run((context) -> {
			Supplier<Boolean> call = lockedCall(context);
			CompletableFuture<Boolean> tick = new CompletableFuture<>();
			scheduler.execute(this.gate::join);
			var unused = scheduler.schedule(() -> tick.complete(call.get()), new CronTrigger("* * * * * *"));
			unused = scheduler.scheduleAtFixedRate(() -> LockSupport.parkNanos(1_000_000), Duration.ofNanos(1000));
			assertAllRun(context, List.of(tick));
		});
	}

	@Test
	void loopThatEndsWhenTheContextClosesDoesNotDelayTheShutdown() {
		this.runner.withPropertyValues(AWAIT, PERIOD + "10m").run((context) -> {
			CompletableFuture<Boolean> closing = new CompletableFuture<>();
			context.addApplicationListener((event) -> {
				if (event instanceof ContextClosedEvent) {
					closing.complete(true);
				}
			});
			assertAllRun(context, List.of(context.getBean(ThreadPoolTaskExecutor.class).submit(closing::join)));
		});
	}

	@Test
	void executorStillAcceptsTasksWhileBeansAreDestroyed() {
		CompletableFuture<Boolean> last = new CompletableFuture<>();
		this.runner.withPropertyValues(AWAIT, PERIOD + "10m").run((context) -> {
			ThreadPoolTaskExecutor executor = context.getBean(ThreadPoolTaskExecutor.class);
			((DefaultListableBeanFactory) context.getBeanFactory()).registerDisposableBean("last",
					() -> executor.execute(() -> last.complete(true)));
			assertAllRun(context, queue(context));
			assertThat(last).isCompleted();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "spring.task.execution.pool.shutdown.accept-tasks-after-context-close=true", AWAIT,
			AWAIT + " " + PERIOD + "100ms" })
	void endlessTaskDelaysTheShutdownOnlyByThePeriod(String properties) {
		String[] all = (properties + " spring.lifecycle.timeout-per-shutdown-phase=10m").split(" ", -1);
		this.runner.withPropertyValues(all).run((context) -> {
			CompletableFuture<Void> started = new CompletableFuture<>();
			Future<?> task = context.getBean(ThreadPoolTaskExecutor.class).submit(() -> {
				started.complete(null);
				this.gate.join();
			});
			started.join();
			context.close();
			assertThat(task).isNotDone();
		});
	}

	private static Supplier<Boolean> lockedCall(ConfigurableApplicationContext context) {
		LockTemplate locks = context.getBean(LockTemplate.class);
		return () -> locks.execute("late", (lease) -> lease.isValid());
	}

	private List<Future<Boolean>> queue(ConfigurableApplicationContext context) {
		Jobs jobs = context.getBean(Jobs.class);
		return IntStream.range(0, 4).<Future<Boolean>>mapToObj((id) -> jobs.run(id, this.gate)).toList();
	}

	/** The tasks go on only when the closing thread has been waiting for some time. */
	private void assertAllRun(ConfigurableApplicationContext context, List<Future<Boolean>> calls) {
		Thread closing = new Thread(context::close);
		closing.start();
		await().during(Duration.ofMillis(300))
			.until(() -> !closing.isAlive() || Stream.of(closing.getStackTrace())
				.anyMatch((frame) -> frame.getMethodName().matches("stopBeans|destroyBeans")));
		this.gate.complete(null);
		await().atMost(Duration.ofSeconds(30)).until(() -> !closing.isAlive());
		assertThat(calls).allSatisfy((call) -> assertThat(call).succeedsWithin(Duration.ofSeconds(10)).isEqualTo(true));
	}

	@EnableScheduling
	abstract static class ScheduledJob {

		volatile Runnable work = () -> {
		};

	}

	static class CronJob extends ScheduledJob {

		@Scheduled(cron = "* * * * * *")
		void run() {
			this.work.run();
		}

	}

	static class FixedRateJob extends ScheduledJob {

		@Scheduled(fixedRate = 1)
		void run() {
			this.work.run();
		}

	}

	static class FixedDelayJob extends ScheduledJob {

		@Scheduled(fixedDelay = 1)
		void run() {
			this.work.run();
		}

	}

	@EnableAsync
	static class Jobs {

		@Async
		@DistributedLock(key = "job:#{#id}", waitTime = "0s")
		public CompletableFuture<Boolean> run(int id, CompletableFuture<?> gate) {
			gate.join();
			return CompletableFuture.completedFuture(CurrentLock.lease().isValid());
		}

	}

}
