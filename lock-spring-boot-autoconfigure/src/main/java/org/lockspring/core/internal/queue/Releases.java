package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.internal.queue.Effect.Renew;

/**
 * The entries of one lock that have to be deleted, at once or after their minHold. Part
 * of a {@link LockStateMachine}.
 */
final class Releases {

	private static final long NEVER = Long.MAX_VALUE;

	/** How much longer than minHold the store keeps an entry that nobody releases. */
	private static final Duration KEPT_MARGIN = Duration.ofMillis(100);

	/**
	 * The most that is added for a store whose clock is faster. One percent of a day
	 * would skip the next day's run. No critical section relies on a kept entry.
	 */
	private static final long MAX_DRIFT = Duration.ofMillis(400).toNanos();

	private final List<Removal> removals = new ArrayList<>(0);

	boolean isEmpty() {
		return this.removals.isEmpty();
	}

	/** Return whether the store has yet to answer a release. */
	boolean isUnderWay() {
		for (Removal removal : this.removals) {
			if (removal.sent) {
				return true;
			}
		}
		return false;
	}

	/** Return whether an entry has to stay for its minHold. */
	boolean keeps(LockEntry entry) {
		return this.removals.stream()
			.anyMatch((removal) -> !removal.sent && !removal.repeated && entry.equals(removal.entry));
	}

	/** Return when the next release is due. */
	long next() {
		long time = NEVER;
		boolean repeating = isRepeating();
		for (Removal removal : this.removals) {
			time = Math.min(time, removal.dueAt(repeating));
		}
		return time;
	}

	/**
	 * Release an entry, and repeat the request until the store has answered.
	 * @param entry {@code null} if it is not known whether the attempt has created one
	 */
	void release(LockAttempt attempt, @Nullable LockEntry entry, long now, List<Effect> effects) {
		this.removals.add(new Removal(attempt, entry, now));
		effects.add(new Effect.Release(attempt, entry));
	}

	void sendDue(long now, List<Effect> effects) {
		boolean repeating = isRepeating();
		for (Removal removal : this.removals) {
			if (now >= removal.dueAt(repeating)) {
				repeating |= removal.repeated;
				removal.sent = true;
				removal.sentAt = now;
				removal.kept = null;
				effects.add(new Effect.Release(removal.attempt, removal.entry));
			}
		}
	}

	void released(Event.Released released, long now) {
		this.removals.removeIf(
				(removal) -> removal.attempt.equals(released.attempt()) && removal.isDoneAfter(released.gone(), now));
	}

	/**
	 * Release an entry later.
	 * @param lasts whether the store keeps the entry for just that long anyway
	 */
	void keep(Hold held, long until, boolean lasts, long now, List<Effect> effects) {
		Removal removal = new Removal(held.attempt(), held.entry(), now);
		removal.sent = false;
		removal.retryAt = until;
		this.removals.add(removal);
		if (lasts) {
			effects.add(new Effect.ReportKept(held.attempt(), Duration.ofNanos(until - now)));
		}
		else {
			prolong(held.caller(), held.entry(), removal, now, effects);
		}
	}

	/**
	 * Prolong an entry again that is kept: an earlier renewal, whose answer comes only
	 * now, may have shortened it.
	 */
	void prolongAgain(Renew earlier, long now, List<Effect> effects) {
		for (Removal removal : this.removals) {
			removal.prolonging.remove(earlier);
			if (removal.attempt.equals(earlier.attempt()) && removal.kept != null && !removal.kept.equals(earlier)
					&& now < removal.retryAt) {
				prolong(earlier.caller(), earlier.entry(), removal, now, effects);
			}
		}
	}

	/**
	 * Let the store keep an entry until its release. If the process ends before, the
	 * entry expires soon after.
	 */
	private static void prolong(Holder caller, LockEntry entry, Removal removal, long now, List<Effect> effects) {
		long left = removal.retryAt - now;
		Duration ttl = Duration.ofNanos(left + Math.min(left / 100, MAX_DRIFT)).plus(KEPT_MARGIN);
		removal.kept = new Renew(caller, removal.attempt, entry, ttl, true);
		removal.prolonging.add(removal.kept);
		effects.add(removal.kept);
	}

	/**
	 * Releases are repeated one at a time. Each request that times out adds one, so
	 * together they would keep an overloaded store from recovering.
	 */
	private boolean isRepeating() {
		for (Removal removal : this.removals) {
			if (removal.sent && removal.repeated) {
				return true;
			}
		}
		return false;
	}

	/** An entry that has to be deleted. */
	private static final class Removal {

		private static final long MIN_PAUSE = Duration.ofMillis(200).toNanos();

		private static final long MAX_PAUSE = Duration.ofSeconds(5).toNanos();

		private final LockAttempt attempt;

		private final @Nullable LockEntry entry;

		private final long since;

		private boolean sent = true;

		private boolean repeated;

		private long sentAt;

		private long retryAt;

		/** The latest request to keep the entry until its release. */
		private @Nullable Renew kept;

		/** Such requests without an answer. */
		private final List<Renew> prolonging = new ArrayList<>(0);

		Removal(LockAttempt attempt, @Nullable LockEntry entry, long since) {
			this.attempt = attempt;
			this.entry = entry;
			this.since = since;
			this.sentAt = since;
		}

		/**
		 * Return when to send the release. If it overtook a request to keep the entry,
		 * the answer to that would tell the holder that it had lost the lock.
		 */
		long dueAt(boolean repeating) {
			return (this.sent || (this.repeated && repeating) || !this.prolonging.isEmpty()) ? NEVER : this.retryAt;
		}

		boolean isDoneAfter(@Nullable Boolean gone, long now) {
			long elapsed = now - this.since;
			this.sent = false;
			this.repeated = true;
			this.retryAt = now + Math.max(MIN_PAUSE, Math.min(MAX_PAUSE, elapsed / 2));
			return gone != null && (gone || this.sentAt - this.since > this.attempt.ttl().toNanos());
		}

	}

}
