package org.lockspring.annotation.internal.call;

import java.util.List;
import java.util.Objects;

import org.lockspring.LockNotAcquiredException;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.core.internal.section.BusyAdvice;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * Advises a scheduled method whose lock is busy. If it waited, the job would run twice.
 */
final class ScheduledRefusals {

	private static final String SKIP = ". To leave this run of the job to the holder, set onBusy = OnBusy.SKIP";

	/** With a fixed delay or rate, each instance fires at its own time. */
	private static final String OR_LEADER = ". To run the job on only one instance, use @LeaderOnly instead of the lock";

	private ScheduledRefusals() {
	}

	/**
	 * Return the refusal of a method's own lock, with the advice that fits the method.
	 */
	static LockNotAcquiredException advise(LockedMethod method, LockNotAcquiredException busy) {
		String message = String.valueOf(busy.getMessage());
		if (!message.endsWith(BusyAdvice.WAIT) || busy.getClass() != LockNotAcquiredException.class) {
			return busy;
		}
		List<MergedAnnotation<Scheduled>> schedules = MergedAnnotations.from(method.method())
			.stream(Scheduled.class)
			.toList();
		if (schedules.isEmpty()) {
			return busy;
		}
		boolean ticks = method.isOnce() || schedules.stream().noneMatch((each) -> each.getString("cron").isEmpty());
		return new LockNotAcquiredException(
				message.substring(0, message.length() - BusyAdvice.WAIT.length()) + SKIP + (ticks ? "" : OR_LEADER),
				busy.getKey(), busy.getHolder(), Objects.requireNonNullElse(busy.getBusyMessage(), ""));
	}

}
