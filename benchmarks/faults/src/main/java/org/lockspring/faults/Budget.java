package org.lockspring.faults;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

import org.springframework.util.Assert;

/**
 * The time that a campaign may take, counted from the creation of this object.
 */
final class Budget {

	/** Longer than the wait for stuck workers, whose failure comes with thread dumps. */
	static final Duration MAX_OVERSHOOT = Duration.ofMinutes(5);

	private final Duration total;

	private final LongSupplier nanoTime;

	private final long start;

	Budget(Duration total, LongSupplier nanoTime) {
		Assert.isTrue(total.toSeconds() > 0, "faults.duration must be at least 1s, for example 60s, 10m or 1h");
		this.total = total;
		this.nanoTime = nanoTime;
		this.start = nanoTime.getAsLong();
	}

	Duration used() {
		return Duration.ofNanos(this.nanoTime.getAsLong() - this.start);
	}

	/** Negative once the budget is exceeded. */
	Duration left() {
		return this.total.minus(used());
	}

	boolean allows(Duration work) {
		return work.compareTo(left()) <= 0;
	}

	/**
	 * Run the work, and abandon it at the maximum overshoot. It gets its own thread,
	 * because a call to a paused server may ignore interrupts.
	 */
	void enforce(Runnable work) throws InterruptedException, ExecutionException, TimeoutException {
		FutureTask<Boolean> task = new FutureTask<>(work, true);
		Thread thread = new Thread(task, "campaign");
		thread.setDaemon(true);
		thread.start();
		try {
			task.get(left().plus(MAX_OVERSHOOT).toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (TimeoutException ex) {
			TimeoutException stuck = new TimeoutException(
					"The campaign is still running %d minutes after faults.duration"
						.formatted(MAX_OVERSHOOT.toMinutes()));
			stuck.setStackTrace(thread.getStackTrace());
			throw stuck;
		}
	}

	@Override
	public String toString() {
		return "%d s of %d s".formatted(used().toSeconds(), this.total.toSeconds());
	}

}
