package org.lockspring.annotation.internal.cron;

import java.time.Duration;
import java.time.Instant;
import java.util.UUID;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.StoredLock;
import org.lockspring.core.internal.queue.LockCoordinator;

/**
 * One instance's attempt to take a tick. A job has one entry in the store, whose owner
 * begins with the latest tick that was taken. The methods block, and throw a
 * {@link LockUnavailableException} if the store does not respond.
 */
final class TickEntry {

	/** Each further attempt means that another instance has changed the entry. */
	private static final int MAX_ATTEMPTS = 10;

	private final LockBackend store;

	private final String name;

	private final Instant tick;

	private final Duration ttl;

	private final String owner;

	TickEntry(LockBackend store, String name, Instant tick, Duration ttl) {
		this.store = store;
		this.name = name;
		this.tick = tick;
		this.ttl = ttl;
		this.owner = ownerOf(tick);
	}

	/** At 57 characters, an owner fits into the narrowest column without a digest. */
	private static String ownerOf(Instant tick) {
		return tick + " " + UUID.randomUUID();
	}

	/**
	 * Take the tick, unless the entry has the same or a later one.
	 * @return the tick in the entry; {@code null} if this caller has taken its own
	 */
	@Nullable Instant take() {
		for (int i = 0; i < MAX_ATTEMPTS; i++) {
			StoredLock last = this.store.find(this.name);
			Instant taken = (last != null) ? Instant.parse(last.owner().split(" ", 2)[0]) : Instant.MIN;
			if (!taken.isBefore(this.tick)) {
				// A client that resends a request can find its own entry
				return (last != null && last.owner().equals(this.owner)) ? null : taken;
			}
			if (replace(last, this.owner)) {
				return null;
			}
		}
		throw new IllegalStateException("The entry " + this.name + " is busy, although it has an earlier tick");
	}

	/**
	 * Let another instance take the tick, if this caller has it. The entry stays, or an
	 * instance that lags could repeat an earlier tick.
	 */
	void giveBack() {
		StoredLock last = this.store.find(this.name);
		if (last != null && last.owner().equals(this.owner)) {
			replace(last, ownerOf(this.tick.minusSeconds(1)));
		}
	}

	private boolean replace(@Nullable StoredLock last, String next) {
		LockAttempt attempt = new LockAttempt(this.name, next, LockMode.EFFICIENCY, this.ttl, "'" + this.name + "'");
		LockEntry entry = (last != null) ? this.store.resume(last) : null;
		if (entry != null && !entry.isTransferable()) {
			var unused = LockCoordinator.join(entry.release());
		}
		Acquisition answer = LockCoordinator.join((entry != null && entry.isTransferable())
				? this.store.handOver(entry, attempt) : this.store.acquire(attempt));
		if (answer instanceof Acquisition.Refused refused) {
			throw refused.reason();
		}
		return answer instanceof Acquisition.Granted;
	}

}
