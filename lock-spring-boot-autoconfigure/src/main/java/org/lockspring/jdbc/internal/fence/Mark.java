package org.lockspring.jdbc.internal.fence;

import org.lockspring.fencing.internal.StoredOwner;
import org.lockspring.sql.internal.FenceClaim;

/**
 * What an open transaction shows to other sessions about one of its locks.
 *
 * @param claim names the key, and the token to show
 * @param terminable whether to show them, which allows newer holders to end the
 * transaction
 * @param transaction the transaction's random id
 * @param lender the id of the transaction whose claim it borrows, or {@link #NONE}
 * @param slot tells the marks of one transaction apart
 */
public record Mark(FenceClaim claim, boolean terminable, int transaction, int lender, int slot) {

	/** The id of no transaction. */
	static final int NONE = 0;

	/** Return the mark of a claim that shows nothing. */
	static Mark blank(FenceClaim claim) {
		return new Mark(claim, false, NONE, NONE, 0);
	}

	/**
	 * Return 32 hexadecimal digits for a key. They include the store, because the tokens
	 * of two stores cannot be compared.
	 */
	static String digest(FenceClaim claim) {
		return StoredOwner.digest(claim.namespace() + " " + claim.resource()).substring(0, 32);
	}

}
