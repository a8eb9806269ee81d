package org.lockspring.leader;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * A period in which this instance stands for election. At its beginning, the instance
 * does not know yet whether it leads, so calls wait for the first result. They share one
 * deadline.
 */
final class Campaign {

	private static final Log logger = LogFactory.getLog(LeaderElection.class);

	private final String name;

	private final Duration timeout;

	private final LeaderTimer timer;

	private final InterruptibleWork work = new InterruptibleWork();

	/** Whether the first election was decided before the timeout. */
	private final CompletableFuture<Boolean> decidedInTime = new CompletableFuture<>();

	private final CountDownLatch decision = new CountDownLatch(1);

	private final AtomicBoolean warned = new AtomicBoolean();

	private Campaign(String name, Duration timeout, LeaderTimer timer) {
		this.name = name;
		this.timeout = timeout;
		this.timer = timer;
	}

	/**
	 * Begin a campaign.
	 * @param timeout for how long from now calls wait for the first result
	 */
	static Campaign begin(String name, Duration timeout, LeaderTimer timer) {
		Campaign campaign = new Campaign(name, timeout, timer);
		Future<?> alarm = timer.schedule(timeout.toNanos(), () -> campaign.decide(false));
		var unused = campaign.decidedInTime.thenRun(() -> alarm.cancel(false));
		return campaign;
	}

	/** Let the calls go on. */
	void decide() {
		decide(true);
	}

	private void decide(boolean inTime) {
		this.decidedInTime.complete(inTime);
		this.decision.countDown();
	}

	boolean isDecided() {
		return this.decidedInTime.isDone();
	}

	/** Wait for the first result. An interrupt ends the wait, and stays set. */
	void awaitDecision() {
		if (isDecided() || this.timeout.isZero()) {
			return;
		}
		try {
			this.decision.await();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return;
		}
		if (!this.decidedInTime.join() && this.warned.compareAndSet(false, true)) {
			logger.warn(("The election of '%s' was not decided within %d ms, so calls are skipped until this instance "
					+ "leads. Check the store, or raise lock.leader.first-election-timeout")
				.formatted(this.name, this.timeout.toMillis()));
		}
	}

	/** Return the work whose threads are interrupted when the campaign ends. */
	InterruptibleWork work() {
		return this.work;
	}

	/** Sleep, at most until the campaign ends. */
	void pause(Duration duration) {
		try {
			this.work.run(() -> {
				this.timer.sleep(duration);
				return true;
			});
		}
		catch (InterruptedException ex) {
			// The campaign ends
		}
	}

	void end() {
		this.work.end();
		decide();
	}

	boolean isEnded() {
		return this.work.isEnded();
	}

}
