package org.lockspring.autoconfigure;

import java.time.Duration;

import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;

/** What jobs are told about a busy lock, and their long minHold. */
@Tag("extended")
class ScheduledJobTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				MemoryLockFaultsAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=memory");

	@Test
	void aBusyJobIsNotAdvisedToWait() {
		this.runner.withBean(Jobs.class).run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			context.getBean(LockFaults.class).makeBusy("job");
			assertThat(refusal(jobs::withDelay)).contains("OnBusy.SKIP", "@LeaderOnly").doesNotContain("waitTime");
			assertThat(refusal(() -> jobs.reactive().block())).contains("@LeaderOnly").doesNotContain("waitTime");
			assertThat(refusal(jobs::withCron)).contains("OnBusy.SKIP").doesNotContain("@LeaderOnly", "waitTime");
			assertThat(refusal(jobs::unscheduled)).contains("waitTime").doesNotContain("SKIP");
		});
	}

	private static String refusal(Runnable call) {
		return Assertions.assertThrows(LockNotAcquiredException.class, call::run).getMessage();
	}

	@Test
	void aMinHoldRaisesTheDefaultTtl() {
		this.runner.withBean(Jobs.class).run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			context.getBean(Jobs.class).withCron();
			locks.execute(LockRequest.of("other").withMinHold(Duration.ofMinutes(5)), (lease) -> null);
			assertThat(locks.findHolder("job").orElseThrow().remaining()).isGreaterThan(Duration.ofMinutes(4));
			assertThat(locks.findHolder("other").orElseThrow().remaining()).isGreaterThan(Duration.ofMinutes(4));
		});
	}

	@Test
	void aMinHoldAboveAnExplicitTtlStopsTheStart() {
		this.runner.withBean(Contradiction.class)
			.run((context) -> assertThat(context).getFailure()
				.hasStackTraceContaining("minHold PT5M is longer than ttl PT1M")
				.hasStackTraceContaining("a longer ttl or none"));
	}

	static class Jobs {

		@Scheduled(fixedDelay = 1000)
		@DistributedLock("job")
		public void withDelay() {
		}

		@Scheduled(fixedRate = 1000)
		@DistributedLock("job")
		public Mono<Void> reactive() {
			return Mono.empty();
		}

		@Scheduled(cron = "@daily")
		@DistributedLock(key = "job", minHold = "5m")
		public void withCron() {
		}

		@DistributedLock("job")
		public void unscheduled() {
		}

	}

	static class Contradiction {

		@DistributedLock(key = "job", ttl = "1m", minHold = "5m")
		public void run() {
		}

	}

}
