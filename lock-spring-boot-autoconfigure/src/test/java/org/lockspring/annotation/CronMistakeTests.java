package org.lockspring.annotation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;

/** Cron methods whose lock would let a second instance run the same tick. */
@Tag("extended")
class CronMistakeTests {

	private static final String NIGHTLY = "0 0 3 * * *";

	private static ApplicationContextRunner application(Class<?> job, String cron) {
		return Locks.application(job, Scheduling.class).withPropertyValues("job.cron=" + cron);
	}

	private static void assertRefused(ApplicationContextRunner application, String... texts) {
		application.run((context) -> assertThat(Locks.refusal(context)).hasMessageContainingAll(texts));
	}

	private static void assertStarts(ApplicationContextRunner application) {
		application.run((context) -> assertThat(context).hasNotFailed());
	}

	@ParameterizedTest
	@CsvSource({ "0 0 3 * * *, 10s", "@monthly, 10s", "*/10 * * * * *, 5s", "* * * * * *, 500ms" })
	void plainLockIsRefusedWithAMinHoldThatSkipsNoTick(String cron, String minHold) {
		assertRefused(application(Plain.class, cron), "Plain#run()",
				"@DistributedLock(key = \"cleanup\", minHold = \"%s\", waitTime = \"0s\", onBusy = OnBusy.SKIP)"
					.formatted(minHold));
		assertStarts(application(Tuned.class, cron).withPropertyValues("job.hold=" + minHold, "job.wait=0s"));
	}

	@Test
	void advisedMinHoldFitsIntoTheTtlAndOtherAttributesStay() {
		assertRefused(application(Brief.class, NIGHTLY), "key = \"brief\"", "mode = LockMode.CORRECTNESS",
				"ttl = \"3s\"", "minHold = \"3s\"");
	}

	@Test
	void lockOfATransactionIsAdvisedToUseOnce() {
		assertRefused(
				WorkOnceStartTests.withDatabase(Brief.class)
					.withUserConfiguration(Scheduling.class)
					.withPropertyValues("job.cron=" + NIGHTLY, "lock.correctness.backend=transaction"),
				"once = \"${job.cron}\"");
	}

	@Test
	void callerThatWaitsOutTheMinHoldIsRefused() {
		ApplicationContextRunner tuned = application(Tuned.class, NIGHTLY).withPropertyValues("job.hold=5s");

		assertRefused(tuned.withPropertyValues("job.wait=5s"), "minHold above its waitTime", "waitTime = \"0s\"");
		assertStarts(tuned.withPropertyValues("job.wait=4s"));
	}

	@Test
	void explicitZeroAcceptsRepeatedRuns() {
		assertStarts(application(Tuned.class, NIGHTLY).withPropertyValues("job.hold=0s", "job.wait=5s"));
	}

	@Test
	void methodThatNoCronStartsIsNotRefused() {
		assertStarts(application(Plain.class, Scheduled.CRON_DISABLED));
		assertStarts(Locks.application(Plain.class).withPropertyValues("job.cron=" + NIGHTLY));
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

	static class Tuned {

		@Scheduled(cron = "${job.cron}")
		@DistributedLock(key = "cleanup", minHold = "${job.hold}", waitTime = "${job.wait}", onBusy = OnBusy.SKIP)
		public void run() {
		}

	}

	static class Brief {

		@Scheduled(cron = "${job.cron}")
		@DistributedLock(key = "brief", mode = LockMode.CORRECTNESS, ttl = "3s")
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
