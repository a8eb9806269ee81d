package org.lockspring.bank;

/** The data access of one instance. */
interface Ledger {

	long balance(int account);

	void setBalance(int account, long balance);

	void book(String name, int payer, int payee, long amount);

	/** Run a query on the connection of the caller's transaction. */
	long queryNumber(String sql);

}
