package org.lockspring.bank;

/** Takes a lock away without telling its holder. */
@FunctionalInterface
interface Thief {

	/**
	 * Remove a lock of the calling thread, and let others use it for a while.
	 * @param ledger the holder's data access
	 */
	void rob(Call call, Ledger ledger);

}
