package org.lockspring.annotation;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.testing.LockMistakes;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

import static org.assertj.core.api.Assertions.assertThat;

/** Cron methods that cannot take their ticks, or whose lock skips some. */
@Tag("extended")
class CronMistakeTests {

	private static final String NIGHTLY = "0 0 3 * * *";

	/** Like etcd, ZooKeeper and Redlock, the store has no named locks. */
	private static ApplicationContextRunner application(Class<?> job, String cron) {
		return Locks.application(job, Scheduling.class).withPropertyValues("job.cron=" + cron);
	}

	private static ApplicationContextRunner withTicks(Class<?>... beans) {
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(PropertyPlaceholderAutoConfiguration.class,
					LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
			.withUserConfiguration(beans)
			.withPropertyValues("lock.efficiency.backend=memory", "job.cron=" + NIGHTLY);
	}

	private static void assertRefused(ApplicationContextRunner application, String... texts) {
		application.run((context) -> assertThat(Locks.refusal(context)).hasMessageContainingAll(texts));
	}

	private static void assertStarts(ApplicationContextRunner application) {
		application.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void storeWithoutTicksNeedsAMinHoldAboveTheWaitTime() {
		assertRefused(application(Plain.class, "*/10 * * * * *"), "Plain#run()", "cannot remember ticks",
				"a minHold between its waitTime (0s) and its period (10s)");
		ApplicationContextRunner tuned = application(Tuned.class, NIGHTLY).withPropertyValues("job.wait=5s");
		assertRefused(tuned.withPropertyValues("job.hold=5s"), "between its waitTime (5s) and its period (1d)");
		assertStarts(tuned.withPropertyValues("job.hold=6s"));
	}

	@Test
	void adviceNamesAComposedAnnotation() {
		assertRefused(application(Composed.class, NIGHTLY), "the @DistributedLock inside @Nightly");
	}

	@Test
	void lockThatCannotBeHeldLongEnoughIsAdvisedToUseOnce() {
		assertRefused(application(Tuned.class, "* * * * * *").withPropertyValues("job.hold=1ms", "job.wait=5s"),
				"'once'");
		assertRefused(WorkOnceStartTests.withDatabase(Fenced.class)
			.withUserConfiguration(Scheduling.class)
			.withPropertyValues("job.cron=" + NIGHTLY, "lock.correctness.backend=transaction"), "'once'");
	}

	@Test
	void anotherProcessorHidesTheTicks() {
		assertRefused(withTicks(Plain.class, ScheduledAnnotationBeanPostProcessor.class), "cannot see its ticks",
				"@EnableScheduling");
		assertStarts(withTicks(Plain.class, Scheduling.class));
	}

	@Test
	void beanThatIsDeclaredWithAnotherTypeHidesTheTicks() {
		assertRefused(withTicks(Hidden.class, Scheduling.class), "cannot see its ticks", "its own class");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			*/10 * * * * *  | 10s | 1
			*/10 * * * * *  | 9s  | 0
			0 0,5 3 * * *   | 10m | 1
			0 0 3 * * *     | 10m | 0
			""")
	void minHoldThatLastsUntilTheNextTickIsAWarning(String cron, String minHold, int warnings) {
		withTicks(Tuned.class, Scheduling.class)
			.withPropertyValues("job.cron=" + cron, "job.hold=" + minHold, "job.wait=0s")
			.run((context) -> assertThat(LockMistakes.of(context).listWithSuspected()).hasSize(warnings)
				.allMatch((mistake) -> mistake.statement().contains("minHold of " + minHold)));
	}

	@Test
	void explicitZeroAcceptsRepeatedRuns() {
		assertStarts(application(Tuned.class, NIGHTLY).withPropertyValues("job.hold=0s", "job.wait=5s"));
	}

	@Test
	void methodThatNoCronStartsIsNotRefused() {
		assertStarts(application(Plain.class, Scheduled.CRON_DISABLED));
		assertStarts(Locks.application(Plain.class));
	}

	@Test
	void leadersAndHoldersOfPermitsAreNotRefused() {
		assertStarts(application(Others.class, NIGHTLY));
	}

	@EnableScheduling
	static class Scheduling {

	}

	static class Plain {

		@Scheduled(cron = "${job.cron}")
		@DistributedLock(key = "cleanup")
		public void run() {
		}

	}

	static class Hidden {

		@Bean
		Object job() {
			return new Plain();
		}

	}

	static class Tuned {

		@Scheduled(cron = "${job.cron}")
		@DistributedLock(key = "cleanup", minHold = "${job.hold}", waitTime = "${job.wait}", onBusy = OnBusy.SKIP)
		public void run() {
		}

	}

	static class Fenced {

		@Scheduled(cron = "${job.cron}")
		@DistributedLock(key = "fenced", mode = LockMode.CORRECTNESS)
		public void run() {
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@Scheduled(cron = NIGHTLY)
	@DistributedLock("nightly")
	@interface Nightly {

	}

	static class Composed {

		@Nightly
		public void run() {
		}

	}

	static class Others {

		@Scheduled(cron = "${job.cron}")
		@LeaderOnly("reports")
		public void report() {
		}

		@Scheduled(cron = "${job.cron}")
		@DistributedLock(key = "crawl", permits = 3)
		public void crawl() {
		}

	}

}
