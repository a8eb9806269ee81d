package org.lockspring.transaction.internal;

import java.util.OptionalLong;

/** The lease behind the claims at one guard. */
public interface Claimant {

	/** Return whether the lease is valid, as far as this process knows. */
	boolean isValid();

	/** Return whether the lease is valid, and the store confirms that. Blocks. */
	boolean isConfirmed();

	/**
	 * Return the {@link System#nanoTime} before the token's first claim. That may have
	 * been undone, so a further claim must find no older token that was written since.
	 * Any thread may call this.
	 * @return empty before the first claim, and once the token is committed
	 */
	OptionalLong uncommittedSince();

	/** Note that the claim has ended the transaction of an older holder. */
	void endedStaleTransaction();

	/**
	 * Give the lease up, because the connection of its own transaction has ended.
	 * @param committing whether the commit may have reached the database
	 * @return the exception for the transaction's caller
	 */
	RuntimeException disconnected(boolean committing);

}
