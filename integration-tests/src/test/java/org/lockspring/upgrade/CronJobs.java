package org.lockspring.upgrade;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.testing.ManualScheduler;

import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The cron jobs of {@link LedgerProgram}, as the manual of the release has them. */
@RestController
@EnableScheduling
@Import(ManualScheduler.class)
class CronJobs {

	private final List<String> runs = new CopyOnWriteArrayList<>();

	private final ManualScheduler scheduler;

	CronJobs(ManualScheduler scheduler) {
		this.scheduler = scheduler;
	}

	/** Let the next tick of a job come, and return whether it has run here. */
	@GetMapping("/tick")
	public String tick(String job) {
		this.scheduler.fire(job);
		return this.runs.remove(job) ? "ran" : "skipped";
	}

	@Scheduled(cron = "@daily")
	@DistributedLock(key = "first-job", minHold = "30m", onBusy = OnBusy.SKIP)
	public void first() {
		this.runs.add("first");
	}

	@Scheduled(cron = "@daily")
	@DistributedLock(key = "second-job", minHold = "30m", onBusy = OnBusy.SKIP)
	public void second() {
		this.runs.add("second");
	}

}
