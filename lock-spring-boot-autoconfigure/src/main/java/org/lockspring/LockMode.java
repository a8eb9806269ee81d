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
	 * holder. Two callers can still <em>run</em> at the same time, and both can commit,
	 * but only in the order of their tokens: once the newer holder has stored its token,
	 * the older holder's transaction is rolled back.
	 * <p>
	 * Spring's transactions on PostgreSQL, MySQL, MariaDB and H2 are fenced without
	 * further code. Read and write in one transaction under the lock: by default, a
	 * statement outside a transaction is not fenced, and neither is an email or a remote
	 * call.
	 * <p>
	 * The database stores the tokens in the table {@code lock_fence}. Unless the database
	 * is embedded, set {@code lock.tables.initialize=always}, or create the table in a
	 * migration, with a script from this jar such as
	 * {@code org/lockspring/jdbc/schema-fence-postgresql.sql}. If a holder stalls inside
	 * a transaction, the next holder closes its connection. Where that is not safe, as
	 * behind some proxies, the key is blocked until that transaction ends.
	 */
	CORRECTNESS

}
