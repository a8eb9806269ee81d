package org.lockspring.bank;

import jakarta.persistence.EntityManager;

/** Takes a lock away without telling its holder. */
@FunctionalInterface
interface Thief {

	/**
	 * Remove a lock of the calling thread, and let others use it for a while.
	 * @param entities the holder's persistence context
	 */
	void rob(String key, EntityManager entities);

}
