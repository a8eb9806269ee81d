package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.core.internal.queue.Effect.Renew;

/**
 * The {@link Hold} of one lock, and its renewal. Part of a {@link LockStateMachine},
 * whose holders use it one after the other.
 */
final class HoldRenewal {

	private static final long NEVER = Long.MAX_VALUE;

	/** Without it, failing renewals would follow each other ever faster near the end. */
	private static final long MIN_RENEWAL_PAUSE = Duration.ofMillis(1).toNanos();

	/**
	 * Without a {@link LockRequest#maxHold()}, a hold is reported after this time, and an
	 * {@linkplain Activity#IDLE idle} one is no longer renewed.
	 */
	private static final long LONG_HOLD = Duration.ofHours(1).toNanos();

	/** The current hold. It is immutable, so that any thread can read it. */
	private volatile @Nullable Hold hold;

	/** The tokens for the next holders, which end with this hold. */
	private @Nullable TokenBatch unused;

	/** The number of renewals that the store has not answered. */
	private int renewals;

	/** The number of renewals in which the store has confirmed the current hold. */
	private int confirmed;

	/**
	 * The smallest ttl of the renewals without an answer. The store may receive them
	 * after later ones, so the lease does not count on more.
	 */
	private @Nullable Duration shortestLost;

	/** The ttl that the entry gets as soon as no other renewal is under way. */
	private @Nullable Duration extension;

	private volatile long renewFrom = NEVER;

	private long renewBy = NEVER;

	private long renewUntil;

	/** Since when each renewal has found the holders idle. */
	private long idleSince = NEVER;

	private boolean reported;

	/** When the minHold of the current hold has elapsed. */
	private long minHoldEnd;

	@Nullable Hold hold() {
		return this.hold;
	}

	/** Return the current hold, if it is that of a caller. */
	@Nullable Hold holdOf(Holder caller) {
		Hold held = this.hold;
		return (held != null && held.caller().equals(caller)) ? held : null;
	}

	@Nullable TokenBatch unused() {
		return this.unused;
	}

	int confirmed() {
		return this.confirmed;
	}

	long renewFrom() {
		return this.renewFrom;
	}

	long minHoldEnd() {
		return this.minHoldEnd;
	}

	/**
	 * Return whether the entry of a submission has had its minHold as its ttl from the
	 * start. That suffices, because its time counts from the start of the web request.
	 * The minHold of other locks counts from the grant, which is later.
	 */
	boolean expiresWithMinHold(Hold held) {
		return SubmissionRequests.contains(held.caller().request()) && this.confirmed == 0 && !isRenewing()
				&& this.minHoldEnd - held.since() == held.attempt().ttl().toNanos();
	}

	/** Return whether the store may still receive a renewal. */
	boolean isRenewing() {
		return this.renewals > 0 || this.shortestLost != null;
	}

	/** Return when the lease ends, or has to be renewed. */
	long next(long now) {
		Hold held = this.hold;
		if (held == null) {
			return NEVER;
		}
		long end = now + held.remaining(now);
		return held.caller().request().autoRenew() ? Math.min(end, this.renewBy) : end;
	}

	/**
	 * Begin a hold.
	 * @param sentAt the time from which its ttl counts
	 */
	void begin(Caller caller, Hold held, @Nullable TokenBatch unused, long sentAt) {
		this.hold = held;
		this.unused = unused;
		this.renewals = 0;
		this.confirmed = 0;
		this.shortestLost = null;
		this.extension = null;
		this.renewUntil = held.since() + caller.maxHold().toNanos();
		this.idleSince = NEVER;
		this.reported = false;
		this.minHoldEnd = held.since() + caller.request().minHold().toNanos();
		planRenewal(sentAt, held.ttl());
	}

	void end() {
		this.hold = null;
		this.unused = null;
	}

	void renewIfDue(long now, List<Effect> effects) {
		Hold held = this.hold;
		if (held == null || !held.caller().request().autoRenew() || now < this.renewFrom) {
			return;
		}
		Activity activity = held.caller().activity();
		boolean unlimited = held.caller().request().maxHold() == null;
		this.idleSince = (unlimited && activity == Activity.IDLE) ? Math.min(this.idleSince, now) : NEVER;
		if (activity == Activity.DEAD || this.idleSince <= now - LONG_HOLD) {
			this.renewUntil = Math.min(this.renewUntil, now);
		}
		if (now < this.renewUntil) {
			renew(held, held.ttl(), false, now, effects);
			if (unlimited && activity == Activity.WORKING && !this.reported && now - held.since() >= LONG_HOLD) {
				this.reported = true;
				effects.add(new Effect.ReportHold(held.caller()));
			}
		}
		else {
			this.renewFrom = NEVER;
			this.renewBy = NEVER;
			if (this.renewUntil > 0) {
				// Answers to earlier renewals lead here again
				this.renewUntil = 0;
				effects.add(new Effect.StopRenewing(held.caller(), activity));
			}
		}
	}

	/**
	 * Give a lease another ttl and minHold, or only show that its holder is alive:
	 * {@link LockRequest#maxHold()} counts from now on.
	 */
	void extend(Event.Extend demand, long now, List<Effect> effects) {
		Hold held = holdOf(demand.caller());
		if (held == null) {
			return;
		}
		this.renewUntil = now + held.caller().maxHold().toNanos();
		this.idleSince = NEVER;
		if (demand.minHold() != null) {
			this.minHoldEnd = now + demand.minHold().toNanos();
		}
		if (this.renewBy == NEVER) {
			renewAgainAfter(0, now);
		}
		if (demand.ttl() != null) {
			this.extension = demand.ttl();
			sendExtension(now, effects);
		}
	}

	/**
	 * A renewal of the current hold has ended.
	 * @param found whether the store has confirmed it; otherwise, it did not answer
	 */
	void renewed(Renew request, long sentAt, boolean found, long now, List<Effect> effects) {
		Hold held = Objects.requireNonNull(this.hold);
		this.renewals--;
		if (!found) {
			this.shortestLost = shortest(request.ttl());
			renewAgainAfter(held.ttl().toNanos() / 20, now);
		}
		else if (held.remaining(now) > 0) {
			// A late answer does not make an invalid lease valid again
			this.confirmed++;
			Duration ttl = shortest(request.ttl());
			change(held, ttl, sentAt + Validity.of(ttl));
			planRenewal(sentAt, ttl);
		}
		sendExtension(now, effects);
	}

	/**
	 * Ask the store whether it has the entry. Only a renewal can tell, so this request
	 * has the current ttl, and counts as a renewal until it has ended.
	 */
	void confirm(Holder caller, long now, List<Effect> effects) {
		Hold held = holdOf(caller);
		if (held != null && held.remaining(now) > 0) {
			this.renewals++;
			this.unused = null;
			effects.add(new Effect.Confirm(new Renew(caller, held.attempt(), held.entry(), held.ttl(), false)));
		}
	}

	/** Such a request has ended. Its answer neither prolongs nor ends the lease. */
	void endConfirmation(Event.Confirmed result, long now, List<Effect> effects) {
		this.renewals--;
		if (!result.answered()) {
			this.shortestLost = shortest(result.request().ttl());
		}
		sendExtension(now, effects);
	}

	/** A renewal that overtakes another one could be undone by it. */
	private void sendExtension(long now, List<Effect> effects) {
		Duration ttl = this.extension;
		if (ttl != null && this.renewals == 0) {
			this.extension = null;
			renew(Objects.requireNonNull(this.hold), ttl, true, now, effects);
		}
	}

	private void renew(Hold held, Duration ttl, boolean extension, long now, List<Effect> effects) {
		this.renewals++;
		effects.add(new Renew(held.caller(), held.attempt(), held.entry(), ttl, extension));
		// The store may shorten the entry although its answer is lost
		change(held, ttl, Math.min(held.end(), now + Validity.of(ttl)));
		// If no answer comes, there is time for several other requests
		renewAgainAfter(ttl.toNanos() / 6, now);
	}

	private void change(Hold held, Duration ttl, long end) {
		this.hold = held.renewed(ttl, end);
		// The entry no longer ends when the unused tokens expect it to
		this.unused = null;
	}

	/** Renew after a third of the ttl, and up to a sixth of it earlier. */
	private void planRenewal(long sentAt, Duration ttl) {
		this.renewBy = sentAt + ttl.toNanos() / 3;
		this.renewFrom = this.renewBy - ttl.toNanos() / 6;
	}

	/** Renew after a pause, and in any case before the lease ends. */
	private void renewAgainAfter(long pause, long now) {
		long left = Objects.requireNonNull(this.hold).remaining(now);
		this.renewBy = now + Math.min(pause, Math.max(left / 2, MIN_RENEWAL_PAUSE));
		this.renewFrom = this.renewBy;
	}

	private Duration shortest(Duration ttl) {
		Duration lost = this.shortestLost;
		return (lost != null && lost.compareTo(ttl) < 0) ? lost : ttl;
	}

}
