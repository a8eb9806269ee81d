package org.lockspring.sql;

/**
 * How an operator finds and ends the transaction of a stalled holder. The database's list
 * of lock waits would not do, because the callers of a blocked key poll.
 *
 * @param query lists the sessions whose transactions may have locked a row of the table
 * <code>{table}</code>: their ids in the first column, and the longest idle first
 * @param termination ends one of them
 */
record OpenTransactions(String query, String termination) {

	String advice(String table) {
		return "Find the transaction with this query, which lists the longest idle first: %s; then end it with %s"
			.formatted(this.query.replace("{table}", table), this.termination);
	}

}
