package org.lockspring.core.internal.queue;

import java.time.Duration;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;

/**
 * Keeps new readers of all processes out while one writer waits for the present ones. It
 * is short, so that a crashed writer hardly blocks them, and is repeated after each
 * answer "busy". Part of a {@link LockStateMachine}.
 */
final class Reservation {

	/** More than twice the longest pause between two requests of the writer. */
	private static final long LENGTH = Duration.ofSeconds(2).toNanos();

	private final Caller writer;

	private final String name;

	private final String owner;

	private long sentAt = -1;

	private boolean answered = true;

	private Effect.@Nullable Release end;

	Reservation(Caller writer, String name, String owner) {
		this.writer = writer;
		this.name = name;
		this.owner = owner;
	}

	/**
	 * Return the request that is due.
	 * @param busyAt when the store last answered that readers hold the lock
	 */
	Effect.@Nullable Reserve request(long busyAt, long now) {
		if (!this.answered || this.sentAt >= busyAt || this.writer.deadline() <= now) {
			return null;
		}
		this.answered = false;
		this.sentAt = now;
		Duration length = Duration.ofNanos(Math.min(LENGTH, this.writer.deadline() - now));
		return new Effect.Reserve(this.writer, new LockAttempt(this.name, this.owner, this.writer.request().mode(),
				length, this.writer.request().description()));
	}

	/** Without an entry, the request has failed. What it may have stored expires. */
	void answered(LockAttempt attempt, @Nullable LockEntry entry) {
		this.answered = true;
		if (entry != null) {
			this.end = new Effect.Release(attempt, entry);
		}
	}

	/** A release must not overtake a request, so it waits for the answer. */
	boolean isOver(@Nullable Caller first) {
		return this.answered && !this.writer.equals(first);
	}

	Effect.@Nullable Release end() {
		return this.end;
	}

}
