package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockHolder;
import org.lockspring.LockMode;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend.Subscription;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;

/** An action that a {@link LockStateMachine} requests. */
public sealed interface Effect {

	/**
	 * Ask the store for the lock, in the name of a caller; or have it replace the entry
	 * of the former holder.
	 */
	record Acquire(Caller caller, LockAttempt attempt, @Nullable Hold replaced) implements Effect {
	}

	/** Renew the entry of a caller. */
	record Renew(Holder caller, LockAttempt attempt, LockEntry entry, Duration ttl,
			boolean extension) implements Effect {
	}

	/** Renew an entry only for the sake of the answer. */
	record Confirm(Renew request) implements Effect {
	}

	/** Delete an entry that no caller of this process uses. This is not repeated. */
	record Discard(LockEntry entry) implements Effect {
	}

	/** Delete an entry, or the entry that an attempt may have created. */
	record Release(LockAttempt attempt, @Nullable LockEntry entry) implements Effect {
	}

	/** Ask the store to keep new readers out. */
	record Reserve(Caller caller, LockAttempt attempt) implements Effect {
	}

	/** Let a reader {@linkplain Event.Join join} a state machine of its own. */
	record Admit(Caller reader, Share share) implements Effect {
	}

	/** Tell a caller that it holds the lock. */
	record Grant(Caller caller, LockEntry entry) implements Effect {
	}

	/**
	 * Tell a caller that it does not get the lock: why, or that the lock is busy and who
	 * holds it.
	 */
	record Refuse(Caller caller, @Nullable Throwable reason, @Nullable LockHolder holder) implements Effect {
	}

	/** Report that a caller has waited for long, and who holds the lock. */
	record ReportWait(Caller caller, @Nullable LockHolder holder) implements Effect {
	}

	/** Report that an entry stays for its minHold, if that needs no request. */
	record ReportKept(LockAttempt attempt, Duration time) implements Effect {
	}

	/** Tell the holder that its lease has ended. */
	record Lose(Holder caller, Ownership found) implements Effect {
	}

	/** Tell the holder that an error of this process has ended its lease. */
	record Abandon(Holder caller, Throwable failure) implements Effect {
	}

	/** Report that a lease reached its maximum hold, or that no holder works under it. */
	record StopRenewing(Holder caller, Activity activity) implements Effect {
	}

	/** Report that a lease without a maximum hold has been held for long. */
	record ReportHold(Holder caller) implements Effect {
	}

	/** Listen for releases by other processes. */
	record Listen(String name, LockMode mode,
			CompletableFuture<@Nullable Subscription> subscription) implements Effect {
	}

	/** End a subscription, as soon as there is one. */
	record StopListening(CompletableFuture<@Nullable Subscription> subscription) implements Effect {
	}

}
