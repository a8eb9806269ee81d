package org.lockspring.internal.base.line;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockException;
import org.lockspring.LockHolder;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Acquisition.Busy;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockBackend.Subscription;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.base.line.Effect.Acquire;
import org.lockspring.internal.base.line.Effect.Renew;

/**
 * Everything that one process knows about one lock: the callers that wait for it, the
 * holder, the requests that the store has not answered, and the times at which something
 * has to happen.
 * <p>
 * This is a state machine without a thread, a clock, or a store. {@link #on} takes an
 * event and the time, and returns the effects that {@code LockLines} carries out. The
 * diagram in {@code docs/internals/architecture.md} shows the {@linkplain State states}.
 * All times are nanoseconds of one monotonic clock that starts near zero.
 * <p>
 * Readers wait in the same queue. Once they are admitted to a {@link Share}, each of them
 * holds, renews and leaves its lease in a line of its own, by the same rules.
 */
public class LockLine {

	private static final long NEVER = Long.MAX_VALUE;

	/** Without it, failing renewals would follow each other ever faster near the end. */
	private static final long MIN_RENEWAL_PAUSE = Duration.ofMillis(1).toNanos();

	/** How much longer than minHold the store keeps an entry that nobody releases. */
	private static final Duration KEPT_MARGIN = Duration.ofMillis(100);

	/** How long a caller waits before a report names the holder. */
	private static final long LONG_WAIT = Duration.ofSeconds(10).toNanos();

	/** The smallest pause between two reports. */
	private static final long REPORT_PAUSE = Duration.ofMinutes(1).toNanos();

	private final String name;

	private final Rules rules;

	private final Fairness fairness;

	private final Deque<Caller> queue = new ArrayDeque<>(1);

	/** May be earlier than the earliest deadline in the queue, but never later. */
	private long earliestDeadline = NEVER;

	private State state = State.FREE;

	/** The request that the store has not answered, in {@link State#ASKING}. */
	private @Nullable Acquire asked;

	/** Whether a release was under way when the store was asked. */
	private boolean releasing;

	/** Whether the store was asked again because a release was under way. */
	private boolean repeated;

	/** When to ask again, in {@link State#WAITING}. */
	private long retryAt;

	private final Backoff backoff = new Backoff();

	/** Whether it is known that the lock is held or the store unavailable. */
	private boolean answered;

	/** The store's latest answer if it was a failure; {@code null} if it was "busy". */
	private @Nullable LockUnavailableException failure;

	/** The store's latest answer "busy", and when it came. */
	private @Nullable Busy busy;

	private long busyAt;

	/** When a long wait may be reported. */
	private long reportFrom;

	private @Nullable CompletableFuture<@Nullable Subscription> subscription;

	/** Whether a signal has arrived since the latest request, and since listening. */
	private boolean signalled;

	private boolean signalsWork;

	/** The current hold. It is immutable, so that any thread can read it. */
	private volatile @Nullable Hold hold;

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

	/** When the minHold of the current hold has elapsed. */
	private long minHoldEnd;

	private final List<Removal> removals = new ArrayList<>(1);

	/** The shared entries that readers may still join. */
	private final List<Share> shares = new ArrayList<>(0);

	private @Nullable Reservation reservation;

	private volatile long next = NEVER;

	private volatile boolean used;

	private long now;

	private List<Effect> effects = List.of();

	public LockLine(String name, Rules rules) {
		this.name = name;
		this.rules = rules;
		this.fairness = new Fairness(rules.limits());
	}

	/**
	 * Handle an event.
	 * @param event the event
	 * @param now the time, not earlier than that of the previous event
	 * @return the effects, in the order in which to carry them out
	 */
	public List<Effect> on(Event event, long now) {
		this.now = now;
		List<Effect> decided = new ArrayList<>(2);
		this.effects = decided;
		try {
			handle(event);
			this.next = findNext();
		}
		catch (RuntimeException | Error ex) {
			abandon(ex);
			this.next = findNext();
		}
		this.used = this.state == State.ASKING || this.state == State.HELD || !this.queue.isEmpty() || hasSentRelease();
		// The effects refer to callers, which a held lock must not keep in memory
		this.effects = List.of();
		return decided;
	}

	private void handle(Event event) {
		if (event instanceof Event.Enter enter) {
			this.queue.add(enter.caller());
			this.earliestDeadline = Math.min(this.earliestDeadline, enter.caller().deadline());
		}
		else if (event instanceof Event.Cancel cancel) {
			if (this.queue.remove(cancel.caller())) {
				this.effects.add(new Effect.Refuse(cancel.caller(), null, null));
			}
		}
		else if (event instanceof Event.Leave leave) {
			leave(leave.caller(), leave.used());
		}
		else if (event instanceof Event.Forsake forsake && forsake.caller().equals(holder())) {
			this.hold = null;
			free();
		}
		else if (event instanceof Event.Extend extend) {
			extend(extend);
		}
		else if (event instanceof Event.Answered answered && isAsked(answered.attempt())) {
			answered(Objects.requireNonNull(this.asked), answered);
		}
		else if (event instanceof Event.Renewed renewed) {
			renewed(renewed.request(), renewed.sentAt(), renewed.found());
		}
		else if (event instanceof Event.Released released) {
			released(released);
		}
		else if (event instanceof Event.Signal) {
			signal();
		}
		else if (event instanceof Event.Join join) {
			this.queue.add(join.reader());
			hold(join.share().attempt(), join.entry(), null, null, join.share().sentAt(), join.share().end());
		}
		else if (event instanceof Event.Unshare unshare && unshare.share().remove(unshare.reader())) {
			release(unshare.share().attempt(), unshare.share().entry());
		}
		else if (event instanceof Event.Reserved reserved && this.reservation != null) {
			this.reservation.answered(reserved.attempt(), reserved.entry());
		}
		advance(event instanceof Event.Tick);
		reportLongWait();
	}

	/**
	 * Start over after an event has failed halfway. Nothing else would answer the callers
	 * or release the entries.
	 */
	private void abandon(Throwable failure) {
		this.effects.replaceAll((effect) -> (effect instanceof Effect.Grant grant)
				? new Effect.Refuse(grant.caller(), failure, null) : effect);
		this.queue.forEach((caller) -> this.effects.add(new Effect.Refuse(caller, failure, null)));
		this.queue.clear();
		this.earliestDeadline = NEVER;
		this.shares.clear();
		this.reservation = null;
		Hold held = this.hold;
		this.hold = null;
		if (held != null) {
			this.effects.add(new Effect.Abandon(held.caller(), failure));
			release(held.attempt(), held.entry());
		}
		if (this.asked != null) {
			release(this.asked.attempt(), null);
			releaseReplaced(this.asked.replaced());
		}
		free();
		listen();
	}

	/**
	 * Return how long the lease of a caller is still valid, in nanoseconds. Any thread
	 * may call this method. If the lease of the {@linkplain #holder() holder} is over,
	 * the thread sends a {@link Event.Tick} and asks again: only an event ends a lease.
	 * Otherwise, the answer to a renewal could make it valid again.
	 */
	public long remaining(Holder caller, long now) {
		Hold held = this.hold;
		return (held != null && held.caller().equals(caller)) ? Math.max(0, held.remaining(now)) : 0;
	}

	public @Nullable Holder holder() {
		Hold held = this.hold;
		return (held != null) ? held.caller() : null;
	}

	/**
	 * Return the current hold; {@code null} if no caller of this process holds the lock.
	 */
	public @Nullable Hold hold() {
		return this.hold;
	}

	/** Return when the minHold of the current hold has elapsed. */
	public long minHoldEnd() {
		return this.minHoldEnd;
	}

	/** Return how often the current hold was renewed. */
	public int confirmed() {
		return this.confirmed;
	}

	/** Return the callers that wait, in the order in which they will get the lock. */
	public List<Caller> waiting() {
		return List.copyOf(this.queue);
	}

	public State state() {
		return this.state;
	}

	/** Return whether nothing would be forgotten together with this line. */
	public boolean isIdle() {
		return this.state == State.FREE && this.queue.isEmpty() && this.removals.isEmpty() && this.shares.isEmpty()
				&& this.reservation == null;
	}

	/**
	 * Return whether a caller holds the lock or waits for it, or a release is under way.
	 */
	public boolean isUsed() {
		return this.used;
	}

	/** Return the latest time of the next {@link Event.Tick}. */
	public long next() {
		return this.next;
	}

	/**
	 * Return the earliest time at which a {@link Event.Tick} renews the lease. Ticks
	 * before {@link #next()} let many leases be renewed together.
	 */
	public long renewFrom() {
		return this.renewFrom;
	}

	/**
	 * Return how long an entry is certainly there, counted from before the request was
	 * sent: the clock of the store may be one percent faster, and it may count in
	 * milliseconds. This is the allowance of the <a href=
	 * "https://redis.io/docs/latest/develop/use/patterns/distributed-locks/">Redis
	 * documentation</a>.
	 */
	static long validity(Duration ttl) {
		long nanos = ttl.toNanos();
		return nanos - nanos / 100 - Duration.ofMillis(2).toNanos();
	}

	// Asking the store

	private boolean isAsked(LockAttempt attempt) {
		return this.asked != null && this.asked.attempt().equals(attempt);
	}

	private void ask(Caller caller, @Nullable Hold replaced) {
		LockRequest request = caller.request();
		this.state = State.ASKING;
		this.rules.streaks().asking(this.name, this.now);
		this.signalled = false;
		this.releasing = hasSentRelease();
		int tokens = (this.rules.batches() && this.queue.size() > 1)
				? TokenBatch.size(this.queue.stream().map(Caller::request), caller.ttl(), this.rules.limits()) : 1;
		Duration ttl = (tokens > 1) ? TokenBatch.entryTtl(caller.ttl(), this.rules.limits()) : caller.ttl();
		String owner = this.rules.newOwner(request);
		this.asked = new Acquire(caller,
				new LockAttempt(this.name, owner, request.mode(), ttl, request.description(), request.shared(), tokens),
				replaced);
		this.effects.add(this.asked);
	}

	private void answered(Acquire request, Event.Answered answered) {
		if (answered.answer() instanceof Acquisition.Granted granted) {
			granted(request, granted.entry(), answered.sentAt());
		}
		else if (answered.answer() instanceof Busy busy) {
			this.backoff.busy(busy.owner(), answered.sentAt(), this.now);
			busy(busy, request.replaced());
		}
		else if (answered.answer() instanceof Acquisition.Refused refused) {
			unavailable(request, refused.reason());
		}
		else {
			if (answered.failure() instanceof LockException) {
				release(request.attempt(), null);
			}
			unavailable(request, answered.failure());
		}
	}

	private void granted(Acquire request, LockEntry entry, long sentAt) {
		LockAttempt attempt = request.attempt();
		long end = sentAt + validity(attempt.ttl());
		Caller first = this.queue.peek();
		Duration ttl = request.caller().ttl();
		TokenBatch batch = TokenBatch.of(entry, ttl, sentAt, end - validity(ttl));
		if (this.now >= end) {
			release(attempt, entry);
			pause(new LockUnavailableException(
					"Lock %s was granted, but the response arrived after its ttl of %d ms: the lock was released"
						.formatted(attempt.description(), attempt.ttl().toMillis()),
					null, true));
		}
		else if (first != null && (first.equals(request.caller()) || standsIn(first, attempt, entry, batch, end))) {
			if (attempt.shared()) {
				share(new Share(attempt, entry, sentAt, end, this.now, this.rules.limits()));
				return;
			}
			if (request.replaced() == null) {
				this.fairness.acquired(this.now);
				this.rules.streaks().granted(this.name, sentAt, this.now);
			}
			hold(attempt, entry, entry.fencingToken(), batch, sentAt, end);
		}
		else {
			// The caller that the request was for has given up
			release(attempt, entry);
			free();
		}
	}

	/** Return whether a caller can use the grant of one that has given up. */
	private boolean standsIn(Caller caller, LockAttempt attempt, LockEntry entry, @Nullable TokenBatch batch,
			long end) {
		if (batch != null && entry.isTransferable() && batch.serves(caller.request(), caller.since(), this.now)) {
			return true;
		}
		return suits(caller, attempt, entry, end) && (batch == null || batch.isIssuedAfter(caller.since()));
	}

	private void busy(Busy answer, @Nullable Hold replaced) {
		// The store may have failed to recognize the entry that it was to replace
		releaseReplaced(replaced);
		this.fairness.contended();
		this.busy = answer;
		this.busyAt = this.now;
		if (!this.repeated && (this.releasing || hasSentRelease())) {
			// The entry may be our own: ask again when the store has answered its release
			this.asked = null;
			this.repeated = true;
			this.state = hasSentRelease() ? State.ASKING : State.FREE;
			return;
		}
		pause(null);
		if (answer.retryAfter() != null) {
			this.retryAt = Math.min(this.retryAt,
					this.now + Math.max(answer.retryAfter().toNanos(), Backoff.MIN_PAUSE / 10));
		}
	}

	private void unavailable(Acquire request, @Nullable Throwable reason) {
		releaseReplaced(request.replaced());
		if (reason instanceof LockUnavailableException unavailable && unavailable.isRetryable()) {
			pause(unavailable);
			return;
		}
		free();
		if (this.queue.remove(request.caller())) {
			this.effects.add(new Effect.Refuse(request.caller(), reason, null));
		}
	}

	private void releaseReplaced(@Nullable Hold replaced) {
		if (replaced != null) {
			release(replaced.attempt(), replaced.entry());
		}
	}

	/** Wait after an answer that was not a grant. */
	private void pause(@Nullable LockUnavailableException reason) {
		this.asked = null;
		this.repeated = false;
		this.answered = true;
		this.failure = reason;
		this.state = State.WAITING;
		if (reason != null) {
			this.backoff.unavailable();
		}
		long pause = this.backoff.next(this.now, this.signalsWork);
		this.retryAt = this.now + (this.signalled ? this.fairness.handicap(this.now)
				: (long) (pause * (1 + this.rules.random().getAsDouble()) / 2));
	}

	private void signal() {
		this.signalled = true;
		this.signalsWork = true;
		this.backoff.signalled();
		if (this.state == State.WAITING && this.answered) {
			this.retryAt = Math.min(this.retryAt, this.now + this.fairness.handicap(this.now));
		}
	}

	private void free() {
		this.answered = false;
		this.repeated = false;
		this.asked = null;
		this.state = State.FREE;
	}

	// Sharing

	private void share(Share share) {
		admit(this.queue.remove(), share);
		this.shares.add(share);
		this.failure = null;
		this.busy = null;
		this.backoff.reset();
		free();
	}

	private void admit(Caller reader, Share share) {
		share.add(reader);
		this.effects.add(new Effect.Admit(reader, share));
	}

	/** Let the readers ahead of the first writer join the entries of this process. */
	private void admitReaders() {
		this.shares.removeIf((share) -> !share.isOpen(this.now));
		for (Iterator<Caller> callers = this.queue.iterator(); callers.hasNext() && !this.shares.isEmpty();) {
			Caller caller = callers.next();
			if (!caller.request().shared()) {
				break;
			}
			for (Share share : this.shares) {
				if (share.isOpen(this.now) && suits(caller, share.attempt(), share.entry(), share.end())) {
					callers.remove();
					admit(caller, share);
					break;
				}
			}
		}
	}

	/** Return whether the latest answer has refused a writer because of readers. */
	private boolean isHeldByReaders() {
		return this.answered && this.failure == null && this.busy != null && LockBackend.isReaders(this.busy.owner());
	}

	/** Hold back new readers for as long as the first caller is a writer that waits. */
	private void mediate() {
		Caller first = this.queue.peek();
		if (this.reservation != null && this.reservation.isOver(first)) {
			Effect.Release end = this.reservation.end();
			this.reservation = null;
			if (end != null) {
				release(end.attempt(), end.entry());
			}
		}
		if (first == null || !isHeldByReaders()) {
			return;
		}
		if (first.request().shared()) {
			// That answer says nothing about a reader
			this.answered = false;
			this.state = (this.state == State.WAITING) ? State.FREE : this.state;
			return;
		}
		if (this.reservation == null) {
			this.reservation = new Reservation(first, this.name, this.rules.newIdentity());
		}
		Effect.Reserve request = this.reservation.request(this.busyAt, this.now);
		if (request != null) {
			this.effects.add(request);
		}
	}

	// Holding

	/**
	 * Let the first caller in the queue hold an entry.
	 * @param batch begins with the caller's token
	 * @param end when the entry ends; the lease does not outlast its own ttl
	 */
	private void hold(LockAttempt attempt, LockEntry entry, @Nullable FencingToken token, @Nullable TokenBatch batch,
			long sentAt, long end) {
		Caller caller = this.queue.element();
		this.hold = new Hold(caller.hold(entry, token, this.now), attempt, entry, caller.ttl(), this.now,
				Math.min(end, this.now + validity(caller.ttl())), (batch != null) ? batch.rest() : null);
		this.effects.add(new Effect.Grant(this.queue.remove(), entry));
		this.asked = null;
		this.answered = true;
		this.failure = null;
		this.busy = null;
		this.state = State.HELD;
		this.backoff.reset();
		this.renewals = 0;
		this.confirmed = 0;
		this.shortestLost = null;
		this.extension = null;
		this.renewUntil = this.now + caller.maxHold().toNanos();
		this.minHoldEnd = this.now + caller.request().minHold().toNanos();
		planRenewal(sentAt, caller.ttl());
	}

	private void leave(Holder caller, boolean used) {
		Hold held = this.hold;
		if (held == null || !held.caller().equals(caller)) {
			// The thread that noticed the loss may not have reported it yet
			this.effects.add(new Effect.Lose(caller, Ownership.HELD));
			return;
		}
		if (held.remaining(this.now) <= 0) {
			lose(held, Ownership.HELD);
			return;
		}
		long keepUntil = used ? this.minHoldEnd : 0;
		if (keepUntil > this.now) {
			this.hold = null;
			keep(held, keepUntil);
			free();
		}
		else if (this.renewals > 0 || this.shortestLost != null || !handOver(held)) {
			// A renewal that is under way could change the ttl of the next holder
			this.hold = null;
			release(held.attempt(), held.entry());
			free();
			if (!held.attempt().shared()) {
				this.rules.streaks().released(this.name, this.now);
			}
			if (!this.queue.isEmpty() && this.fairness.isExhausted(this.now)) {
				this.state = State.WAITING;
				this.retryAt = this.now + this.fairness.yieldToOthers(this.now, this.rules.random().getAsDouble());
			}
		}
	}

	/** Release an entry later. */
	private void keep(Hold held, long until) {
		Removal removal = new Removal(held.attempt(), held.entry(), this.now);
		removal.sent = false;
		removal.retryAt = until;
		this.removals.add(removal);
		prolong(held.caller(), held.entry(), removal);
	}

	/**
	 * Let the store keep an entry until its release. If the process ends before, the
	 * entry expires soon after.
	 */
	private void prolong(Holder caller, LockEntry entry, Removal removal) {
		long left = removal.retryAt - this.now;
		Duration ttl = Duration.ofNanos(left + left / 100).plus(KEPT_MARGIN);
		removal.kept = new Renew(caller, removal.attempt, entry, ttl, true);
		removal.prolonging.add(removal.kept);
		this.effects.add(removal.kept);
	}

	/**
	 * Prolong an entry again that is kept: an earlier renewal, whose answer comes only
	 * now, may have shortened it.
	 */
	private void prolongAgain(Renew earlier) {
		for (Removal removal : this.removals) {
			removal.prolonging.remove(earlier);
			if (removal.attempt.equals(earlier.attempt()) && removal.kept != null && !removal.kept.equals(earlier)
					&& this.now < removal.retryAt) {
				prolong(earlier.caller(), earlier.entry(), removal);
			}
		}
	}

	/**
	 * Pass the lock to the first caller in the queue. In EFFICIENCY, that caller
	 * continues the entry, and no request is necessary. In CORRECTNESS, it needs a token
	 * of its own: from the entry's {@link TokenBatch}, or else from the store.
	 * @return whether the caller can use the entry
	 */
	private boolean handOver(Hold held) {
		Caller first = this.queue.peek();
		if (first == null || !held.entry().isTransferable() || !this.fairness.allowsHandOver(this.now)) {
			return false;
		}
		TokenBatch batch = held.caller().trustsEntry() ? held.unused() : null;
		if (batch != null && batch.serves(first.request(), first.since(), this.now)) {
			hold(held.attempt(), held.entry(), new FencingToken(batch.next(), this.rules.newIdentity()), batch,
					this.now, batch.until() + validity(batch.ttl()));
		}
		else if (held.attempt().mode() == LockMode.CORRECTNESS && first.request().mode() == LockMode.CORRECTNESS) {
			ask(first, held);
			this.hold = null;
		}
		else if (suits(first, held.attempt(), held.entry(), held.end())) {
			hold(held.attempt(), held.entry(), held.entry().fencingToken(), null, held.end() - validity(held.ttl()),
					held.end());
		}
		else {
			return false;
		}
		this.fairness.handedOver();
		return true;
	}

	/**
	 * Return whether a caller can use an entry that was created for another one. The
	 * entry must last for most of the caller's ttl. It must not last longer, since it
	 * blocks others if the process crashes.
	 */
	private boolean suits(Caller caller, LockAttempt attempt, LockEntry entry, long end) {
		long ttl = caller.ttl().toNanos();
		long left = end - this.now;
		return entry.isTransferable() && caller.request().mode() == attempt.mode()
				&& caller.request().shared() == attempt.shared() && left <= ttl && left > ttl - ttl / 3;
	}

	private void lose(Hold held, Ownership found) {
		this.hold = null;
		this.effects.add(new Effect.Lose(held.caller(), found));
		// Other readers may be using the same entry, and the last one releases it
		if (found == Ownership.HELD || held.attempt().shared()) {
			release(held.attempt(), held.entry());
		}
		free();
	}

	// Renewing

	/** Renew after a third of the ttl, and up to a sixth of it earlier. */
	private void planRenewal(long sentAt, Duration ttl) {
		this.renewBy = sentAt + ttl.toNanos() / 3;
		this.renewFrom = this.renewBy - ttl.toNanos() / 6;
	}

	/** Renew after a pause, and in any case before the lease ends. */
	private void renewAgainAfter(long pause) {
		long left = Objects.requireNonNull(this.hold).remaining(this.now);
		this.renewBy = this.now + Math.min(pause, Math.max(left / 2, MIN_RENEWAL_PAUSE));
		this.renewFrom = this.renewBy;
	}

	private void renewIfDue(Hold held) {
		if (!held.caller().request().autoRenew() || this.now < this.renewFrom) {
			return;
		}
		if (this.now < this.renewUntil) {
			renew(held, held.ttl(), false);
		}
		else {
			this.renewFrom = NEVER;
			this.renewBy = NEVER;
			if (this.renewUntil > 0) {
				// Answers to earlier renewals lead here again
				this.renewUntil = 0;
				this.effects.add(new Effect.StopRenewing(held.caller()));
			}
		}
	}

	/**
	 * Give a lease another ttl and minHold, or only show that its holder is alive:
	 * {@link LockRequest#maxHold()} counts from now on.
	 */
	private void extend(Event.Extend demand) {
		Hold held = this.hold;
		if (held == null || !held.caller().equals(demand.caller())) {
			return;
		}
		this.renewUntil = this.now + held.caller().maxHold().toNanos();
		if (demand.minHold() != null) {
			this.minHoldEnd = this.now + demand.minHold().toNanos();
		}
		if (this.renewBy == NEVER) {
			renewAgainAfter(0);
		}
		if (demand.ttl() != null) {
			this.extension = demand.ttl();
			sendExtension(held);
		}
	}

	/** A renewal that overtakes another one could be undone by it. */
	private void sendExtension(Hold held) {
		Duration ttl = this.extension;
		if (ttl != null && this.renewals == 0) {
			this.extension = null;
			renew(held, ttl, true);
		}
	}

	private void renew(Hold held, Duration ttl, boolean extension) {
		this.renewals++;
		this.effects.add(new Renew(held.caller(), held.attempt(), held.entry(), ttl, extension));
		// The store may shorten the entry although its answer is lost
		this.hold = held.renewed(ttl, Math.min(held.end(), this.now + validity(ttl)));
		// If no answer comes, there is time for several other requests
		renewAgainAfter(ttl.toNanos() / 6);
	}

	private void renewed(Renew request, long sentAt, @Nullable Ownership found) {
		Hold held = this.hold;
		if (held == null || !held.attempt().equals(request.attempt())) {
			prolongAgain(request);
			return;
		}
		this.renewals--;
		if (found != null && found != Ownership.HELD) {
			lose(held, found);
			return;
		}
		if (found == null) {
			this.shortestLost = shortest(request.ttl());
			renewAgainAfter(held.ttl().toNanos() / 20);
		}
		else if (held.remaining(this.now) > 0) {
			// A late answer does not make an invalid lease valid again
			this.confirmed++;
			Duration ttl = shortest(request.ttl());
			held = held.renewed(ttl, sentAt + validity(ttl));
			this.hold = held;
			planRenewal(sentAt, held.ttl());
		}
		sendExtension(held);
	}

	private Duration shortest(Duration ttl) {
		Duration lost = this.shortestLost;
		return (lost != null && lost.compareTo(ttl) < 0) ? lost : ttl;
	}

	// Releasing

	/**
	 * Release an entry, and repeat the request until the store has answered.
	 * @param entry {@code null} if it is not known whether the attempt has created one
	 */
	private void release(LockAttempt attempt, @Nullable LockEntry entry) {
		this.removals.add(new Removal(attempt, entry, this.now));
		this.effects.add(new Effect.Release(attempt, entry));
	}

	private boolean hasSentRelease() {
		for (Removal removal : this.removals) {
			if (removal.sent) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Releases are repeated one at a time. Each request that times out adds one, so
	 * together they would keep an overloaded store from recovering.
	 */
	private boolean isRepeatingRelease() {
		for (Removal removal : this.removals) {
			if (removal.sent && removal.repeated) {
				return true;
			}
		}
		return false;
	}

	private void released(Event.Released released) {
		this.removals.removeIf((removal) -> removal.attempt.equals(released.attempt())
				&& removal.isDoneAfter(released.gone(), this.now));
		if (this.state == State.ASKING && this.asked == null) {
			this.state = State.FREE;
		}
		if (released.attempt().shared() && isHeldByReaders()) {
			// Not every store signals a release
			this.retryAt = this.now;
		}
	}

	// Time

	private void advance(boolean tick) {
		Hold held = this.hold;
		if (held != null && held.remaining(this.now) <= 0) {
			lose(held, Ownership.HELD);
		}
		else if (held != null && tick) {
			renewIfDue(held);
		}
		if (!this.shares.isEmpty()) {
			admitReaders();
		}
		if (this.answered && this.now >= this.earliestDeadline) {
			refuseOverdue();
		}
		mediate();
		pauseAfterStreak();
		if (this.queue.isEmpty()) {
			this.earliestDeadline = NEVER;
			if (this.state == State.WAITING || this.state == State.FREE) {
				free();
			}
			// The next caller waits for the answer to the request of this one
			this.answered &= this.state != State.ASKING;
		}
		else if (this.state == State.FREE || (this.state == State.WAITING && this.now >= retryTime())) {
			ask(this.queue.element(), null);
		}
		boolean repeating = isRepeatingRelease();
		for (Removal removal : this.removals) {
			if (this.now >= removal.dueAt(repeating)) {
				repeating |= removal.repeated;
				removal.sent = true;
				removal.sentAt = this.now;
				removal.kept = null;
				this.effects.add(new Effect.Release(removal.attempt, removal.entry));
			}
		}
		listen();
	}

	private void pauseAfterStreak() {
		if (this.answered || this.queue.isEmpty() || (this.state != State.FREE && this.state != State.WAITING)) {
			return;
		}
		long end = this.rules.streaks().pauseEnd(this.name);
		if (end > this.now) {
			this.retryAt = (this.state == State.WAITING) ? Math.max(this.retryAt, end) : end;
			this.state = State.WAITING;
		}
	}

	/** A caller without time left does not wait for the turn of other processes. */
	private long retryTime() {
		return this.answered ? this.retryAt : Math.min(this.retryAt, this.earliestDeadline);
	}

	/**
	 * Refuse the callers whose wait time is over. If nothing is known about the lock,
	 * they wait for the store's answer: a lock is not busy because the store is slow.
	 */
	private void refuseOverdue() {
		this.earliestDeadline = NEVER;
		boolean openToReaders = isHeldByReaders();
		for (Iterator<Caller> callers = this.queue.iterator(); callers.hasNext();) {
			Caller caller = callers.next();
			if (this.now >= caller.deadline() && !(openToReaders && caller.request().shared())) {
				callers.remove();
				this.effects.add(new Effect.Refuse(caller, this.failure, knownHolder(this.now)));
			}
			else {
				openToReaders &= caller.request().shared();
				this.earliestDeadline = Math.min(this.earliestDeadline, caller.deadline());
			}
		}
	}

	private void reportLongWait() {
		Caller first = this.queue.peek();
		if (first != null && this.answered && this.failure == null && this.now >= this.reportFrom
				&& this.now - first.since() >= LONG_WAIT) {
			this.reportFrom = this.now + REPORT_PAUSE;
			this.effects.add(new Effect.ReportWait(first, knownHolder(this.now)));
		}
	}

	/** Return who holds the lock, in this process or in another one. */
	public @Nullable LockHolder knownHolder(long now) {
		Hold held = this.hold;
		if (held != null) {
			return this.rules.holder(held.attempt().owner(), Duration.ofNanos(Math.max(0, held.remaining(now))));
		}
		if (this.busy == null || this.busy.owner() == null) {
			return null;
		}
		Duration left = this.busy.retryAfter();
		return this.rules.holder(this.busy.owner(),
				(left != null) ? Duration.ofNanos(Math.max(0, left.toNanos() - now + this.busyAt)) : null);
	}

	/**
	 * Listen for releases from the first answer "busy" until the process holds the lock.
	 */
	private void listen() {
		boolean waits = this.state == State.WAITING || this.state == State.ASKING;
		if (this.subscription != null && !waits) {
			this.effects.add(new Effect.StopListening(this.subscription));
			this.subscription = null;
			this.signalsWork = false;
		}
		else if (this.subscription == null && this.state == State.WAITING && this.answered && this.failure == null) {
			this.subscription = new CompletableFuture<>();
			this.effects.add(new Effect.Listen(this.name, this.queue.element().request().mode(), this.subscription));
		}
	}

	private long findNext() {
		long time = this.answered ? this.earliestDeadline : NEVER;
		Hold held = this.hold;
		if (held != null) {
			time = Math.min(time, this.now + held.remaining(this.now));
			time = held.caller().request().autoRenew() ? Math.min(time, this.renewBy) : time;
		}
		else if (this.state == State.WAITING) {
			time = Math.min(time, retryTime());
		}
		boolean repeating = isRepeatingRelease();
		for (Removal removal : this.removals) {
			time = Math.min(time, removal.dueAt(repeating));
		}
		return time;
	}

	/** The states of one lock, as one process knows it. */
	public enum State {

		/** No caller of this process holds the lock or waits for it. */
		FREE,

		/** The store has been asked for the lock and has not answered. */
		ASKING,

		/**
		 * The lock was busy or the store unavailable, and the process asks again later.
		 */
		WAITING,

		/** A caller of this process holds the lock. */
		HELD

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
