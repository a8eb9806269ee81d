package org.lockspring.annotation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Scheduled methods that block the scheduler while they wait for a lock.
 */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class LockScheduleTests {

	@Test
	void aMethodThatWaitsOnTheOnlyThreadIsReportedOnce(CapturedOutput output) {
		scheduling(Waiting.class).run((context) -> assertThat(Locks.warnings(output)).singleElement()
			.asString()
			.contains("LockScheduleTests.Waiting#run() for PT30S", "waitTime = \"0s\"", "OnBusy.SKIP",
					"spring.task.scheduling.pool.size", "virtual threads"));
	}

	@Test
	void waitTimeOfThePropertyCounts(CapturedOutput output) {
		scheduling(Silent.class).run((context) -> assertThat(Locks.warnings(output)).isEmpty());
		scheduling(Silent.class).withPropertyValues("lock.wait-time=5s")
			.run((context) -> assertThat(Locks.warnings(output)).singleElement()
				.asString()
				.contains("Silent#run() for PT5S"));
	}

	@Test
	void withoutASchedulerSpringHasOneThread(CapturedOutput output) {
		Locks.application(Waiting.class).run((context) -> assertThat(Locks.warnings(output)).hasSize(1));
	}

	@Test
	void oneMoreThreadThanWaitingMethodsIsEnough(CapturedOutput output) {
		scheduling(Waiting.class, Another.class).withPropertyValues("spring.task.scheduling.pool.size=3")
			.run((context) -> assertThat(Locks.warnings(output)).isEmpty());
		scheduling(Waiting.class, Another.class).withPropertyValues("spring.task.scheduling.pool.size=2")
			.run((context) -> assertThat(Locks.warnings(output)).singleElement()
				.asString()
				.contains("Waiting#run()", "Another#run()"));
	}

	@ParameterizedTest
	@ValueSource(classes = { Asynchronous.class, OnItsOwnScheduler.class, NotScheduled.class, Disabled.class })
	void methodsThatDoNotOccupyTheSchedulerAreNotReported(Class<?> type, CapturedOutput output) {
		scheduling(type).run((context) -> assertThat(Locks.warnings(output)).isEmpty());
	}

	@Test
	void aThreadForEachRunIsEnoughUnlessFixedDelaysShareOne(CapturedOutput output) {
		scheduling(ThreadForEachRun.class, Waiting.class, Another.class)
			.run((context) -> assertThat(Locks.warnings(output)).isEmpty());
		scheduling(ThreadForEachRun.class, Waiting.class, Another.class, Delayed.class)
			.run((context) -> assertThat(Locks.warnings(output)).singleElement()
				.asString()
				.contains("Another#run()", "fixed rate")
				.doesNotContain("Waiting#run()", "pool.size", "spring.threads.virtual.enabled"));
	}

	private static ApplicationContextRunner scheduling(Class<?>... beans) {
		return Locks.application(beans).withConfiguration(AutoConfigurations.of(TaskSchedulingAutoConfiguration.class));
	}

	@EnableScheduling
	static class Waiting {

		@Scheduled(fixedRate = 100_000, initialDelay = 100_000)
		@DistributedLock(key = "x", waitTime = "30s")
		public void run() {
		}

	}

	static class Another {

		@Scheduled(fixedDelay = 100_000, initialDelay = 100_000)
		@DistributedLock(key = "y", waitTime = "20s", onBusy = OnBusy.SKIP)
		public void run() {
		}

	}

	static class Delayed {

		@Scheduled(fixedDelay = 100_000, initialDelay = 100_000)
		public void run() {
		}

	}

	@EnableScheduling
	static class Silent {

		@Scheduled(cron = "0 0 0 1 1 *")
		@DistributedLock(key = "x", minHold = "0s")
		public void run() {
		}

	}

	@EnableScheduling
	static class Asynchronous {

		@Async
		@Scheduled(fixedRate = 100_000, initialDelay = 100_000)
		@DistributedLock(key = "x", waitTime = "30s")
		public void run() {
		}

	}

	@EnableScheduling
	static class OnItsOwnScheduler {

		@Scheduled(fixedRate = 100_000, initialDelay = 100_000, scheduler = "taskScheduler")
		@DistributedLock(key = "x", waitTime = "30s")
		public void run() {
		}

	}

	@EnableScheduling
	static class NotScheduled {

		@DistributedLock(key = "x", waitTime = "30s")
		public void run() {
		}

	}

	static class Disabled extends Another {

	}

	@Configuration(proxyBeanMethods = false)
	static class ThreadForEachRun {

		@Bean
		SimpleAsyncTaskScheduler taskScheduler() {
			return new SimpleAsyncTaskScheduler();
		}

	}

}
