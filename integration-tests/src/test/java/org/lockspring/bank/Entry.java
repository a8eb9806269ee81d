package org.lockspring.bank;

/** A way into a lock, or something that applications put between two locks. */
enum Entry {

	/** A transactional method with a list of keys, behind Spring Security. */
	ANNOTATED,

	/** A method with two annotations that reads first, and then begins a transaction. */
	WITHOUT_TRANSACTION,

	TEMPLATE,

	LOCKED_TEMPLATE,

	ONCE_FOREVER,

	ONCE_DAILY,

	/** The caller's transaction. */
	TRANSACTION,

	/** The caller's transaction, which has read the accounts. */
	TRANSACTION_AFTER_READ,

	/** An after-commit callback with a transaction of its own. */
	LISTENER,

	/** An after-commit callback that finds its lock busy. */
	BUSY_LISTENER,

	RETRY,

	/** A task under the caller's leases. Its steps count as a call of their own. */
	ASYNC,

	/** A method with a minHold that nobody may call. */
	FORBIDDEN;

	boolean transfers() {
		return compareTo(LOCKED_TEMPLATE) <= 0;
	}

	boolean books() {
		return compareTo(ONCE_DAILY) <= 0;
	}

	/** Return whether the program needs another connection even without locks. */
	boolean connects() {
		return this == LISTENER || this == ASYNC;
	}

}
