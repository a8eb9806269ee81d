package org.lockspring.leader;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.ManagedLease;

/**
 * A period in which this instance leads. It is over before its lease can end, because the
 * store may then elect another leader at once. Renewals postpone both. A timer watches
 * the lease, so that neither a blocked thread nor a silent store can delay the end.
 */
final class Leadership {

	private final ManagedLease lease;

	private final LeaderTimer timer;

	private final InterruptibleWork work = new InterruptibleWork();

	private final CompletableFuture<Void> end = new CompletableFuture<>();

	/**
	 * How long before the end of the lease the leadership is over, in nanoseconds: a
	 * quarter of the longest time that the lease had left. This can be less than a
	 * quarter of the ttl, because some leases end with a session.
	 */
	private volatile long margin;

	private volatile Duration absence = Duration.ZERO;

	private @Nullable Future<?> alarm;

	private Leadership(ManagedLease lease, LeaderTimer timer) {
		this.lease = lease;
		this.timer = timer;
	}

	/** Begin to lead as the holder of a lease. */
	static Leadership begin(ManagedLease lease, LeaderTimer timer) {
		Leadership leadership = new Leadership(lease, timer);
		var unused = lease.loss().thenRun(leadership::end);
		leadership.watch();
		return leadership;
	}

	private void watch() {
		long remaining = this.lease.remaining().toNanos();
		long currentMargin = Math.max(this.margin, remaining / 4);
		this.margin = currentMargin;
		if (remaining <= currentMargin) {
			end();
		}
		else {
			watchIn(remaining - currentMargin);
		}
	}

	private synchronized void watchIn(long delay) {
		if (!this.end.isDone()) {
			this.alarm = this.timer.schedule(delay, this::watch);
		}
	}

	private synchronized void stopWatching() {
		if (this.alarm != null) {
			this.alarm.cancel(false);
		}
	}

	ManagedLease lease() {
		return this.lease;
	}

	/** Return whether the leadership is not over, also if the timer is late. */
	boolean isCurrent() {
		return !this.end.isDone() && this.lease.remaining().toNanos() > this.margin;
	}

	/** Return the work whose threads are interrupted when the leadership ends. */
	InterruptibleWork work() {
		return this.work;
	}

	/** End the leadership. This method does not block. */
	void end() {
		this.end.complete(null);
		this.work.end();
		stopWatching();
	}

	/** End the leadership, and leave the next election to others for a while. */
	void stepDown(Duration absence) {
		this.absence = absence;
		end();
	}

	/** Return for how long this instance does not stand after the release of the lock. */
	Duration absence() {
		return this.absence;
	}

	/**
	 * Return the time between the end of the leadership and that of an unrenewed lease.
	 */
	Duration margin() {
		return Duration.ofNanos(this.margin);
	}

	/** Return a future that completes when the leadership ends. */
	CompletableFuture<Void> ending() {
		return this.end;
	}

}
