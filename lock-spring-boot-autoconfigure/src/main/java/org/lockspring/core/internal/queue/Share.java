package org.lockspring.core.internal.queue;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;

/**
 * One shared entry in the store, and the readers of this process that use it. Further
 * readers join it within the limits of a hand-over. Later ones ask the store, where a
 * writer may be waiting.
 * <p>
 * Only the {@link LockStateMachine} of the lock's name changes this object.
 */
public final class Share {

	private final LockAttempt attempt;

	private final LockEntry entry;

	private final long sentAt;

	private final long end;

	private final Fairness fairness;

	private final Set<Object> readers = Collections.newSetFromMap(new IdentityHashMap<>(2));

	Share(LockAttempt attempt, LockEntry entry, long sentAt, long end, long now, Limits limits) {
		this.attempt = attempt;
		this.entry = entry;
		this.sentAt = sentAt;
		this.end = end;
		this.fairness = new Fairness(limits);
		this.fairness.acquired(now);
	}

	public LockAttempt attempt() {
		return this.attempt;
	}

	public LockEntry entry() {
		return this.entry;
	}

	/** Return when the entry was requested. */
	long sentAt() {
		return this.sentAt;
	}

	/** Return when the entry ends unless a reader renews it. */
	long end() {
		return this.end;
	}

	boolean isOpen(long now) {
		return !this.readers.isEmpty() && this.fairness.allowsHandOver(now);
	}

	void add(Object reader) {
		if (!this.readers.isEmpty()) {
			this.fairness.handedOver();
		}
		this.readers.add(reader);
	}

	/** Return whether that was the last reader. */
	boolean remove(Object reader) {
		return this.readers.remove(reader) && this.readers.isEmpty();
	}

}
