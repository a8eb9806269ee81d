package org.lockspring.upgrade;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * The run-once jobs of {@link LedgerProgram}. The periods are long, so that a test hardly
 * ever spans two.
 */
@RestController
class OnceJobs {

	@GetMapping("/once/forever")
	@DistributedLock(key = "forever:#{#id}", mode = LockMode.CORRECTNESS, once = "forever", waitTime = "2m")
	public String forever(String id) {
		return "done";
	}

	@GetMapping("/once/duration")
	@DistributedLock(key = "duration:#{#id}", mode = LockMode.CORRECTNESS, once = "365d", waitTime = "2m")
	public String duration(String id) {
		return "done";
	}

	@GetMapping("/once/cron")
	@DistributedLock(key = "cron:#{#id}", mode = LockMode.CORRECTNESS, once = "0 17 3 9 7 *", waitTime = "2m")
	public String cron(String id) {
		return "done";
	}

}
