package org.lockspring;

/**
 * Whether a lock also protects data from a holder that has lost it.
 *
 * @since 0.1.0
 */
public enum LockMode {

	/**
	 * Only locks. Use it if a second run would merely waste work. The lock is one entry
	 * with a time to live in the store, without a fencing token. Two callers <em>can</em>
	 * run at the same time if a holder pauses for longer than its ttl, or if the store
	 * loses its data.
	 */
	EFFICIENCY,

	/**
	 * Locks and fences. Use it if a second run would damage data. Every acquisition has a
	 * fencing token, and a resource that checks tokens refuses the writes of a former
	 * holder. Two callers can still <em>run</em> at the same time, but only one of them
	 * can commit.
	 */
	CORRECTNESS

}
