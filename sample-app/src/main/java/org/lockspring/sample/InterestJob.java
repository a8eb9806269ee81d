package org.lockspring.sample;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;

import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Computes the interest that is due. Running it twice is a waste and no harm, hence
 * EFFICIENCY, which is the default.
 */
@Component
class InterestJob {

	private static final Log logger = LogFactory.getLog(InterestJob.class);

	private final Ledger ledger;

	InterestJob(Ledger ledger) {
		this.ledger = ledger;
	}

	/**
	 * Run on the instance that takes the tick first. Only the Redlock profile needs the
	 * other attributes: its store has no ticks, so the lock stays held for 10 seconds,
	 * and an instance that is late finds it busy.
	 */
	@Scheduled(cron = "${ledger.interest-cron}")
	@DistributedLock(key = "daily-interest", ttl = "20s", minHold = "10s", waitTime = "0s", onBusy = OnBusy.SKIP)
	public void computeInterest() {
		long total = this.ledger.accounts().stream().mapToLong(Account::balance).sum();
		logger.info("Interest due on %d: %d".formatted(total, total * 2 / 100));
	}

}
