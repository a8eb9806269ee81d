package org.lockspring.messaging.internal;

import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;

/** The pause before a refused message is delivered again. It ends with its container. */
final class RefusalPause {

	private static final long FIRST_MILLIS = 50;

	private static final long SHORT_MILLIS = 1000;

	private static final long LONG_MILLIS = Delivery.LONGEST_WAIT.toMillis();

	private static final long PROBE_MILLIS = 200;

	private final BooleanSupplier running;

	private final Predicate<String> held;

	private final LongConsumer sleep;

	RefusalPause(BooleanSupplier running, Predicate<String> held, LongConsumer sleep) {
		this.running = running;
		this.held = held;
		this.sleep = sleep;
	}

	static void sleep(long millis) {
		try {
			Thread.sleep(millis);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Wait twice as long as for the previous refusal in a row, up to a second.
	 * @return whether the container still runs
	 */
	boolean briefly(int streak) {
		return pause(doubled(streak, SHORT_MILLIS));
	}

	/**
	 * Wait until the lock is free, for up to a minute. The pauses double instead for a
	 * lock that nobody can look up, such as that of a transaction.
	 * @return whether the container still runs
	 */
	boolean untilFree(int streak, Throwable refusal) {
		if (!persists(refusal)) {
			return pause(doubled(streak, LONG_MILLIS));
		}
		long waited = 0;
		do {
			waited += PROBE_MILLIS;
		}
		while (pause(PROBE_MILLIS) && waited < LONG_MILLIS && persists(refusal));
		return isRunning();
	}

	/**
	 * Wait for the end of the container.
	 * @return {@code false}
	 */
	boolean untilStopped() {
		return pause(Long.MAX_VALUE);
	}

	private boolean persists(Throwable refusal) {
		String key = (refusal instanceof LockNotAcquiredException busy) ? busy.getKey() : null;
		try {
			// During an outage, any key shows whether the store responds
			return this.held.test(Objects.requireNonNullElse(key, "listener")) && key != null;
		}
		catch (RuntimeException ex) {
			return refusal instanceof LockUnavailableException;
		}
	}

	private static long doubled(int streak, long limit) {
		return Math.min(FIRST_MILLIS << Math.min(streak, Integer.SIZE), limit);
	}

	private boolean pause(long millis) {
		for (long slept = 0; slept < millis && isRunning(); slept += FIRST_MILLIS) {
			this.sleep.accept(FIRST_MILLIS);
		}
		return isRunning();
	}

	private boolean isRunning() {
		return this.running.getAsBoolean() && !Thread.currentThread().isInterrupted();
	}

}
