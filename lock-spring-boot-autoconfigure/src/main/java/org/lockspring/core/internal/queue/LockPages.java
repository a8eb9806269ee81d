package org.lockspring.core.internal.queue;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.HeldLocks.HeldLock;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockTemplate;

/**
 * Reads pages of locks for the endpoint. The implementation needs members that the API
 * hides, so it is package-private, and {@code spring.factories} names it.
 */
public interface LockPages {

	/**
	 * Return a page of {@link HeldLocks#list}.
	 * @param limit the maximum number of locks from each store
	 * @param first how many locks to skip
	 * @param size the maximum length of the page
	 */
	LockPage<HeldLock> stored(HeldLocks stored, int limit, long first, int size);

	/**
	 * Return the first of {@link LockTemplate#locks()}: the holders and then the waiters,
	 * each beginning with the oldest.
	 * @param key the key of the only lock; {@code null} for all
	 * @param size the maximum length of the page
	 */
	LockPage<LocalLock> local(LockTemplate template, @Nullable String key, int size);

}
