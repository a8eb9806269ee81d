package org.lockspring.actuate.internal;

import org.lockspring.LockHolder;
import org.lockspring.core.HeldLocks.HeldLock;
import org.lockspring.core.LocalLock;

import org.springframework.boot.actuate.endpoint.SanitizableData;

/**
 * What one response of the endpoint hides.
 *
 * @param keys whether it hides keys
 * @param users whether it hides the users of named locks
 */
record Mask(boolean keys, boolean users) {

	private static final String HIDDEN = SanitizableData.SANITIZED_VALUE;

	String key(String key) {
		return this.keys ? HIDDEN : key;
	}

	/** The owner of a named lock contains its user. */
	HeldLock apply(HeldLock lock) {
		return new HeldLock(key(lock.key()), key(lock.name()), lock.backend(),
				hides(lock.holder()) ? HIDDEN : lock.owner(), apply(lock.holder()), lock.token());
	}

	LocalLock apply(LocalLock lock) {
		return new LocalLock(key(lock.key()), lock.mode(), lock.caller(), lock.thread(), lock.owner(), lock.token(),
				lock.elapsed(), lock.remaining(), lock.renewals(),
				(lock.heldBy() != null) ? apply(lock.heldBy()) : null, lock.shared());
	}

	private LockHolder apply(LockHolder holder) {
		return hides(holder)
				? new LockHolder(holder.instance(), holder.since(), holder.remaining(), HIDDEN, holder.until())
				: holder;
	}

	private boolean hides(LockHolder holder) {
		return this.users && holder.name() != null;
	}

}
