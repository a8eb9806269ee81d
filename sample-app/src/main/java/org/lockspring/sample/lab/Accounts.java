package org.lockspring.sample.lab;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;

/**
 * The accounts of the ledger, as an instance reads and writes them. The page shows these
 * methods.
 */
class Accounts {

	private final JdbcClient jdbc;

	Accounts(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	long balance(String id) {
		return this.jdbc.sql("select balance from account where id = ?").param(id).query(Long.class).single();
	}

	// With lock.efficiency.on-unavailable=run, nothing checks an EFFICIENCY lock
	void storeAtOnce(String id, long balance) {
		this.jdbc.sql("update account set balance = ? where id = ?").params(balance, id).update();
	}

	// Under a CORRECTNESS lock, the transaction is fenced
	@Transactional
	public void store(String id, long balance) {
		this.jdbc.sql("update account set balance = ? where id = ?").params(balance, id).update();
	}

}
