package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockException;
import org.lockspring.LockHolder;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Acquisition.Busy;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.internal.queue.Effect.Acquire;
import org.lockspring.core.internal.queue.Effect.Renew;
import org.lockspring.fencing.FencingToken;

/**
 * Everything that one process knows about one lock: the callers that wait for it, the
 * holder, the requests that the store has not answered, and the times at which something
 * has to happen.
 * <p>
 * This is a state machine without a thread, a clock, or a store. {@link #on} takes an
 * event and the time, and returns the effects that {@code LockCoordinator} carries out.
 * The diagram in {@code docs/internals/architecture.md} shows the {@linkplain State
 * states}. All times are nanoseconds of one monotonic clock that starts near zero.
 * <p>
 * This class decides the changes of state. Its parts keep the rest, and do not know it:
 * {@link Callers} the queue, {@link HoldRenewal} the hold with its renewal,
 * {@link Releases} the pending releases, {@link Answers} why the callers wait, and
 * {@link Retries} until when.
 * <p>
 * Readers wait in the same queue. Once they are admitted to a {@link Share}, each of them
 * holds, renews and leaves its lease in a state machine of its own, by the same rules.
 */
public class LockStateMachine {

	private static final long NEVER = Long.MAX_VALUE;

	private final String name;

	private final Rules rules;

	private final Fairness fairness;

	private final Callers queue = new Callers();

	private final Answers answers = new Answers();

	private final Retries retries = new Retries();

	private final HoldRenewal holdRenewal = new HoldRenewal();

	private final Releases releases = new Releases();

	private State state = State.FREE;

	/** The request that the store has not answered, in {@link State#ASKING}. */
	private @Nullable Acquire asked;

	/** Whether a release was under way when the store was asked. */
	private boolean releasing;

	/** Whether the store was asked again because a release was under way. */
	private boolean repeated;

	/** Most locks have no readers, and need none. */
	private @Nullable Shares shares;

	private @Nullable Reservation reservation;

	private volatile long next = NEVER;

	private volatile boolean used;

	private long now;

	private List<Effect> effects = List.of();

	public LockStateMachine(String name, Rules rules) {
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
		this.used = this.state == State.ASKING || this.state == State.HELD || !this.queue.isEmpty()
				|| this.releases.isUnderWay();
		// The effects refer to callers, which a held lock must not keep in memory
		this.effects = List.of();
		return decided;
	}

	private void handle(Event event) {
		if (event instanceof Event.Enter enter) {
			this.queue.add(enter.caller());
		}
		else if (event instanceof Event.Cancel cancel) {
			this.queue.refuse(cancel.caller(), null, this.effects);
		}
		else if (event instanceof Event.Leave leave) {
			leave(leave.caller(), leave.used());
		}
		else if (event instanceof Event.LeaveWithoutRelease leave && leave.caller().equals(holder())) {
			this.holdRenewal.end();
			free();
		}
		else if (event instanceof Event.Extend extend) {
			this.holdRenewal.extend(extend, this.now, this.effects);
		}
		else if (event instanceof Event.Answered answered && isAsked(answered.attempt())) {
			answered(Objects.requireNonNull(this.asked), answered);
		}
		else if (event instanceof Event.Renewed renewed) {
			renewed(renewed.request(), renewed.sentAt(), renewed.found());
		}
		else if (event instanceof Event.Confirm confirm) {
			this.holdRenewal.confirm(confirm.caller(), this.now, this.effects);
		}
		else if (event instanceof Event.Confirmed confirmed) {
			endConfirmation(confirmed);
		}
		else if (event instanceof Event.Discard discard && !isInUse(discard.entry())) {
			this.effects.add(new Effect.Discard(discard.entry()));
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
		this.queue.refuseAll(failure, this.effects);
		this.shares = null;
		this.reservation = null;
		Hold held = this.holdRenewal.hold();
		this.holdRenewal.end();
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
		Hold held = this.holdRenewal.holdOf(caller);
		return (held != null) ? Math.max(0, held.remaining(now)) : 0;
	}

	public @Nullable Holder holder() {
		Hold held = this.holdRenewal.hold();
		return (held != null) ? held.caller() : null;
	}

	/**
	 * Return the current hold; {@code null} if no caller of this process holds the lock.
	 */
	public @Nullable Hold hold() {
		return this.holdRenewal.hold();
	}

	/** Return when the minHold of the current hold has elapsed. */
	public long minHoldEnd() {
		return this.holdRenewal.minHoldEnd();
	}

	/** Return whether readers may hold this lock in state machines of their own. */
	boolean hasAdmittedReaders() {
		return this.shares != null;
	}

	/** Return how often the current hold was renewed. */
	public int confirmed() {
		return this.holdRenewal.confirmed();
	}

	/** Return the callers that wait, in the order in which they will get the lock. */
	public List<Caller> waiting() {
		return this.queue.toList();
	}

	public State state() {
		return this.state;
	}

	/** Return whether nothing would be forgotten together with this state machine. */
	public boolean isIdle() {
		return this.state == State.FREE && this.queue.isEmpty() && this.releases.isEmpty()
				&& (this.shares == null || this.shares.isEmpty()) && this.reservation == null;
	}

	/**
	 * Return whether a caller holds the lock or waits for it, or a release is under way.
	 */
	public boolean isUsed() {
		return this.used;
	}

	/**
	 * Return whether this process knows more than a lookup would tell: the lock cannot be
	 * had, or its entry is being released.
	 */
	boolean isInformed() {
		return this.answers.isKnown() || this.releases.isUnderWay();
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
		return this.holdRenewal.renewFrom();
	}

	// Asking the store

	private boolean isAsked(LockAttempt attempt) {
		return this.asked != null && this.asked.attempt().equals(attempt);
	}

	private void ask(Caller caller, @Nullable Hold replaced) {
		LockRequest request = caller.request();
		this.state = State.ASKING;
		this.rules.streaks().asking(this.name, this.now);
		this.retries.asking();
		this.releasing = this.releases.isUnderWay();
		int tokens = (this.rules.batches() && this.queue.size() > 1)
				? TokenBatch.size(this.queue.requests(), caller.ttl(), this.rules.limits()) : 1;
		Duration ttl = (tokens > 1) ? TokenBatch.entryTtl(caller.ttl(), this.rules.limits()) : caller.ttl();
		String owner = this.rules.newIdentity();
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
			this.retries.busy(busy, answered.sentAt(), this.now);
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
		long end = sentAt + Validity.of(attempt.ttl());
		Caller first = this.queue.peek();
		Duration ttl = request.caller().ttl();
		TokenBatch batch = TokenBatch.of(entry, ttl, sentAt, end - Validity.of(ttl));
		if (this.now >= end) {
			release(attempt, entry);
			pause(new LockUnavailableException(
					"Lock %s was granted, but the response arrived after its ttl of %d ms: the lock was released"
						.formatted(attempt.description(), attempt.ttl().toMillis()),
					null, true));
		}
		else if (first != null
				&& (first.equals(request.caller()) || Validity.standsIn(first, attempt, entry, batch, end, this.now))) {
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

	private void busy(Busy answer, @Nullable Hold replaced) {
		// The store may have failed to recognize the entry that it was to replace
		releaseReplaced(replaced);
		this.fairness.contended();
		this.answers.busy(answer, this.now);
		if (!this.repeated && (this.releasing || this.releases.isUnderWay())) {
			// The entry may be our own: ask again when the store has answered its release
			this.asked = null;
			this.repeated = true;
			this.state = this.releases.isUnderWay() ? State.ASKING : State.FREE;
			return;
		}
		pause(null);
		if (answer.retryAfter() != null) {
			this.retries.expectExpiry(answer.retryAfter(), this.now);
		}
	}

	private void unavailable(Acquire request, @Nullable Throwable reason) {
		releaseReplaced(request.replaced());
		if (reason instanceof LockUnavailableException unavailable && unavailable.isRetryable()) {
			pause(unavailable);
			return;
		}
		free();
		this.queue.refuse(request.caller(), reason, this.effects);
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
		this.state = State.WAITING;
		this.answers.denied(reason);
		this.retries.pause(reason != null, this.fairness.handicap(this.now), this.rules.random(), this.now);
	}

	private void signal() {
		this.retries.signal();
		if (this.state == State.WAITING && this.answers.isKnown()) {
			this.retries.notAfter(this.now + this.fairness.handicap(this.now));
		}
	}

	private void free() {
		this.answers.outdate();
		this.repeated = false;
		this.asked = null;
		this.state = State.FREE;
	}

	// Sharing

	private void share(Share share) {
		if (this.shares == null) {
			this.shares = new Shares();
		}
		this.shares.add(share, this.queue.removeFirst(), this.effects);
		this.answers.granted();
		this.retries.granted();
		free();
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
		if (first == null || !this.answers.isHeldByReaders()) {
			return;
		}
		if (first.request().shared()) {
			// That answer says nothing about a reader
			this.answers.outdate();
			this.state = (this.state == State.WAITING) ? State.FREE : this.state;
			return;
		}
		if (this.reservation == null) {
			this.reservation = new Reservation(first, this.name, this.rules.newIdentity());
		}
		Effect.Reserve request = this.reservation.request(this.answers.busyAt(), this.now);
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
		Caller caller = this.queue.first();
		Hold held = new Hold(caller.hold(entry, token, this.now), attempt, entry, caller.ttl(), this.now,
				Math.min(end, this.now + Validity.of(caller.ttl())));
		this.effects.add(new Effect.Grant(this.queue.removeFirst(), entry));
		this.asked = null;
		this.state = State.HELD;
		this.answers.granted();
		this.retries.granted();
		this.holdRenewal.begin(caller, held, (batch != null) ? batch.rest() : null, sentAt);
	}

	private void leave(Holder caller, boolean used) {
		Hold held = this.holdRenewal.holdOf(caller);
		if (held == null) {
			// The thread that noticed the loss may not have reported it yet
			this.effects.add(new Effect.Lose(caller, Ownership.HELD));
			return;
		}
		if (held.remaining(this.now) <= 0) {
			lose(held, Ownership.HELD);
			return;
		}
		long keepUntil = used ? this.holdRenewal.minHoldEnd() : 0;
		if (keepUntil > this.now) {
			this.releases.keep(held, keepUntil, this.holdRenewal.expiresWithMinHold(held), this.now, this.effects);
			this.holdRenewal.end();
			free();
		}
		else if (this.holdRenewal.isRenewing() || !handOver(held)) {
			// A renewal that is under way could change the ttl of the next holder
			this.holdRenewal.end();
			release(held.attempt(), held.entry());
			free();
			if (!held.attempt().shared()) {
				this.rules.streaks().released(this.name, this.now);
			}
			if (!this.queue.isEmpty() && this.fairness.isExhausted(this.now)) {
				this.state = State.WAITING;
				this.retries.at(this.now + this.fairness.yieldToOthers(this.now, this.rules.random().getAsDouble()));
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
		TokenBatch batch = held.caller().trustsEntry() ? this.holdRenewal.unused() : null;
		if (batch != null && batch.serves(first.request(), first.since(), this.now)) {
			hold(held.attempt(), held.entry(), new FencingToken(batch.next(), this.rules.newIdentity()), batch,
					this.now, batch.until() + Validity.of(batch.ttl()));
		}
		else if (held.attempt().mode() == LockMode.CORRECTNESS && first.request().mode() == LockMode.CORRECTNESS) {
			ask(first, held);
			this.holdRenewal.end();
		}
		else if (Validity.suits(first, held.attempt(), held.entry(), held.end(), this.now)) {
			hold(held.attempt(), held.entry(), held.entry().fencingToken(), null, held.end() - Validity.of(held.ttl()),
					held.end());
		}
		else {
			return false;
		}
		this.fairness.handedOver();
		return true;
	}

	private void lose(Hold held, Ownership found) {
		this.holdRenewal.end();
		this.effects.add(new Effect.Lose(held.caller(), found));
		// Other readers may be using the same entry, and the last one releases it
		if (found == Ownership.HELD || held.attempt().shared()) {
			release(held.attempt(), held.entry());
		}
		free();
	}

	private void renewed(Renew request, long sentAt, @Nullable Ownership found) {
		Hold held = this.holdRenewal.hold();
		if (held == null || !held.attempt().equals(request.attempt())) {
			this.releases.prolongAgain(request, this.now, this.effects);
		}
		else if (found != null && found != Ownership.HELD) {
			lose(held, found);
		}
		else {
			this.holdRenewal.renewed(request, sentAt, found != null, this.now, this.effects);
		}
	}

	private void endConfirmation(Event.Confirmed result) {
		if (this.holdRenewal.holdOf(result.request().caller()) != null) {
			this.holdRenewal.endConfirmation(result, this.now, this.effects);
		}
		else {
			this.releases.prolongAgain(result.request(), this.now, this.effects);
		}
	}

	// Releasing

	/** Return whether a later holder has continued an entry, or is about to. */
	private boolean isInUse(LockEntry entry) {
		Hold held = (this.asked != null) ? this.asked.replaced() : this.holdRenewal.hold();
		return (held != null && held.entry().equals(entry)) || this.releases.keeps(entry);
	}

	private void release(LockAttempt attempt, @Nullable LockEntry entry) {
		this.releases.release(attempt, entry, this.now, this.effects);
	}

	private void released(Event.Released released) {
		this.releases.released(released, this.now);
		if (this.state == State.ASKING && this.asked == null) {
			this.state = State.FREE;
		}
		if (released.attempt().shared() && this.answers.isHeldByReaders()) {
			// Not every store signals a release
			this.retries.at(this.now);
		}
	}

	// Time

	private void advance(boolean tick) {
		Hold held = this.holdRenewal.hold();
		if (held != null && held.remaining(this.now) <= 0) {
			lose(held, Ownership.HELD);
		}
		else if (tick) {
			this.holdRenewal.renewIfDue(this.now, this.effects);
		}
		if (this.shares != null) {
			this.shares.admitReaders(this.queue, this.now, this.effects);
		}
		if (this.answers.isKnown() && this.now >= this.queue.earliestDeadline()) {
			refuseOverdue();
		}
		mediate();
		pauseAfterStreak();
		if (this.queue.isEmpty()) {
			this.queue.forgetDeadlines();
			if (this.state == State.WAITING || this.state == State.FREE) {
				free();
			}
			else if (this.state == State.ASKING) {
				// The next caller waits for the answer to the request of this one
				this.answers.outdate();
			}
		}
		else if (this.state == State.FREE || (this.state == State.WAITING && this.now >= retryTime())) {
			ask(this.queue.first(), null);
		}
		this.releases.sendDue(this.now, this.effects);
		listen();
	}

	private void pauseAfterStreak() {
		if (this.answers.isKnown() || this.queue.isEmpty()
				|| (this.state != State.FREE && this.state != State.WAITING)) {
			return;
		}
		long end = this.rules.streaks().pauseEnd(this.name);
		if (end > this.now) {
			this.retries.at((this.state == State.WAITING) ? Math.max(this.retries.next(), end) : end);
			this.state = State.WAITING;
		}
	}

	/** A caller without time left does not wait for the turn of other processes. */
	private long retryTime() {
		return this.answers.isKnown() ? this.retries.next()
				: Math.min(this.retries.next(), this.queue.earliestDeadline());
	}

	/**
	 * Refuse the callers whose wait time is over. If nothing is known about the lock,
	 * they wait for the store's answer: a lock is not busy because the store is slow.
	 */
	private void refuseOverdue() {
		this.queue.removeOverdue(this.answers.isHeldByReaders(), this.now,
				(caller) -> this.effects.add(new Effect.Refuse(caller, this.answers.failure(), knownHolder(this.now))));
	}

	private void reportLongWait() {
		Caller caller = this.answers.isHeld() ? this.queue.takeLongWait(this.now) : null;
		if (caller != null) {
			this.effects.add(new Effect.ReportWait(caller, knownHolder(this.now)));
		}
	}

	/** Return who holds the lock, in this process or in another one. */
	public @Nullable LockHolder knownHolder(long now) {
		Hold held = this.holdRenewal.hold();
		if (held != null) {
			return this.rules.holder(held.attempt().owner(), Duration.ofNanos(Math.max(0, held.remaining(now))));
		}
		return this.answers.holder(this.rules, now);
	}

	/**
	 * Listen for releases from the first answer "busy" until the process holds the lock.
	 */
	private void listen() {
		if (this.state != State.WAITING && this.state != State.ASKING) {
			this.retries.stopListening(this.effects);
		}
		else if (this.state == State.WAITING && this.answers.isHeld()) {
			this.retries.listen(this.name, this.queue.first().request().mode(), this.effects);
		}
	}

	private long findNext() {
		long deadline = this.answers.isKnown() ? this.queue.earliestDeadline() : NEVER;
		long own = (this.state == State.WAITING) ? retryTime() : this.holdRenewal.next(this.now);
		return Math.min(Math.min(deadline, own), this.releases.next());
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

}
