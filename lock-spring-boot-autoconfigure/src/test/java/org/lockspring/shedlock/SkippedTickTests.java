package org.lockspring.shedlock;

import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.autoconfigure.LockAdapterAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.testing.LockMistakes;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

import static org.assertj.core.api.Assertions.assertThat;

/** The cron jobs of ShedLock take no ticks, but may skip some. */
@Tag("extended")
class SkippedTickTests {

	@Test
	void lockAtLeastForThatLastsUntilTheNextTickIsAWarning() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
					LockAdapterAutoConfiguration.class))
			.withUserConfiguration(Jobs.class)
			.withPropertyValues("lock.efficiency.backend=memory")
			.run((context) -> {
				assertThat(LockMistakes.of(context).listWithSuspected()).extracting((mistake) -> mistake.statement())
					.satisfiesExactlyInAnyOrder((text) -> assertThat(text).contains("#own()", "lockAtLeastFor of 1d"),
							(text) -> assertThat(text).contains("#preset()", "lockAtLeastFor of 1h"));
				assertThat(context.getBean(ScheduledAnnotationBeanPostProcessor.class))
					.isExactlyInstanceOf(ScheduledAnnotationBeanPostProcessor.class);
			});
	}

	@EnableScheduling
	@EnableSchedulerLock(defaultLockAtMostFor = "2d", defaultLockAtLeastFor = "PT1H")
	static class Jobs {

		@Scheduled(cron = "@daily")
		@SchedulerLock(name = "own", lockAtLeastFor = "24h")
		public void own() {
		}

		@Scheduled(cron = "@hourly")
		@SchedulerLock(name = "preset")
		public void preset() {
		}

		@Scheduled(cron = "@hourly")
		@SchedulerLock(name = "brief", lockAtLeastFor = "10s")
		public void brief() {
		}

	}

}
