package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * Notices that this process acquires a lock again and again, so that it is hardly ever
 * free. A process that polls would miss those moments. After a second, the next request
 * therefore waits long enough for it.
 * <p>
 * The {@link LockStateMachine} of a lock ends between two calls of one thread, so this
 * class keeps the streaks, for a fixed number of locks.
 */
final class Streaks {

	private static final long LENGTH = Duration.ofSeconds(1).toNanos();

	/** Three times the shortest pause between two polls, and 3 % of a streak. */
	private static final long PAUSE = 3 * Backoff.MIN_PAUSE;

	/**
	 * A reader in a database needs nearly that many statements to get a lock that it has
	 * found free.
	 */
	private static final int ROUND_TRIPS = 5;

	private static final int SIZE = 256;

	private final AtomicReferenceArray<@Nullable Streak> recent = new AtomicReferenceArray<>(SIZE);

	/** The process asks the store. Waiting for other holders does not end its streak. */
	void asking(String name, long now) {
		Streak streak = find(name);
		if (streak != null && streak.releasedAt >= 0) {
			this.recent.set(slot(name),
					streak.continuesAt(now) ? new Streak(name, streak.before + now - streak.sentAt, now, 0, -1) : null);
		}
	}

	/** The store has granted a lock that was free. */
	void granted(String name, long sentAt, long now) {
		Streak streak = find(name);
		this.recent.set(slot(name), new Streak(name, (streak != null) ? streak.before : 0, sentAt, now - sentAt, -1));
	}

	void released(String name, long now) {
		Streak streak = find(name);
		if (streak != null) {
			this.recent.set(slot(name), new Streak(name, streak.before, streak.sentAt, streak.roundTrip, now));
		}
	}

	/**
	 * Return until when the process should leave a lock to others; zero if it need not.
	 */
	long pauseEnd(String name) {
		Streak streak = find(name);
		return (streak != null && streak.isLong()) ? streak.releasedAt + streak.pause() : 0;
	}

	private @Nullable Streak find(String name) {
		Streak streak = this.recent.get(slot(name));
		return (streak != null && streak.name.equals(name)) ? streak : null;
	}

	private static int slot(String name) {
		return Math.floorMod(name.hashCode(), SIZE);
	}

	/**
	 * Acquisitions of one lock that have closely followed each other.
	 *
	 * @param before how long it had lasted before the latest one, without any wait for
	 * others
	 * @param sentAt when the latest one was requested
	 * @param releasedAt when that one ended; negative if it has not
	 */
	private record Streak(String name, long before, long sentAt, long roundTrip, long releasedAt) {

		long latest() {
			return this.releasedAt - this.sentAt;
		}

		/**
		 * Return whether the lock was free for less time than it was held, and than a
		 * pause.
		 */
		boolean continuesAt(long time) {
			long free = time - this.releasedAt;
			return free <= latest() && free < pause();
		}

		/** A single acquisition is no streak, however long it lasts. */
		boolean isLong() {
			return this.releasedAt >= 0 && this.before > 0 && this.before + latest() >= LENGTH;
		}

		long pause() {
			return Math.min(Backoff.MAX_PAUSE, Math.max(PAUSE, ROUND_TRIPS * this.roundTrip));
		}

	}

}
