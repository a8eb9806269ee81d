package org.lockspring.core.internal.queue;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;

/** An input of a {@link LockStateMachine}. */
public sealed interface Event {

	/** A caller wants the lock. */
	record Enter(Caller caller) implements Event {
	}

	/** A caller does not want to wait any longer. */
	record Cancel(Caller caller) implements Event {
	}

	/**
	 * The holder has ended. The lock is not kept if its critical section never ran.
	 */
	record Leave(Holder caller, boolean used) implements Event {
	}

	/** The holder's lease ends while its work goes on, so its entry has to stay. */
	record LeaveWithoutRelease(Holder caller) implements Event {
	}

	/** The holder is alive, and may want another ttl and minHold. */
	record Extend(Holder caller, @Nullable Duration ttl, @Nullable Duration minHold) implements Event {
	}

	/** The holder wants to know whether the store still has its entry. */
	record Confirm(Holder caller) implements Event {
	}

	/** Such a request has ended, with or without an answer of the store. */
	record Confirmed(Effect.Renew request, boolean answered) implements Event {
	}

	/** A former holder wants to delete its entry, and to learn what the store finds. */
	record Discard(LockEntry entry) implements Event {
	}

	/**
	 * A request for the lock has ended. If it failed with a {@link LockException}, the
	 * entry may exist.
	 */
	record Answered(LockAttempt attempt, @Nullable Acquisition answer, @Nullable Throwable failure,
			long sentAt) implements Event {
	}

	/** A renewal has ended; nothing was found if the store did not answer. */
	record Renewed(Effect.Renew request, long sentAt, @Nullable Ownership found) implements Event {
	}

	/**
	 * A release has ended.
	 *
	 * @param gone whether the entry is gone; {@code false} if there is none, but the
	 * acquisition may still reach the store; {@code null} if the store did not answer
	 */
	record Released(LockAttempt attempt, @Nullable Boolean gone) implements Event {
	}

	/** A reader that was admitted begins to hold its lease, in a new state machine. */
	record Join(Caller reader, Share share, LockEntry entry) implements Event {
	}

	/** A reader does not need its share any longer. */
	record Unshare(Caller reader, Share share) implements Event {
	}

	/** A reservation has ended; there is no entry if the store did not answer. */
	record Reserved(LockAttempt attempt, @Nullable LockEntry entry) implements Event {
	}

	/** The lock may have been released by another process. */
	record Signal() implements Event {
	}

	/** Time has passed. */
	record Tick() implements Event {
	}

}
