package org.lockspring.sample.lab;

import org.lockspring.CurrentLock;
import org.lockspring.fencing.FencingToken;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Reports the reads and the commits of {@link Accounts}, whose code the page shows.
 */
class ReportingAccounts extends Accounts {

	private final Reporter reporter;

	ReportingAccounts(JdbcClient jdbc, Reporter reporter) {
		super(jdbc);
		this.reporter = reporter;
	}

	@Override
	long balance(String id) {
		long balance = super.balance(id);
		this.reporter.report("read", "Reads a balance of " + balance);
		return balance;
	}

	@Override
	void storeAtOnce(String id, long balance) {
		super.storeAtOnce(id, balance);
		this.reporter.reportWrite("write-accepted", "Stores a balance of " + balance, null);
	}

	@Override
	public void store(String id, long balance) {
		super.store(id, balance);
		FencingToken token = CurrentLock.lease().fencingToken();
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				ReportingAccounts.this.reporter.reportWrite("write-accepted", "Stores a balance of " + balance, token);
			}

		});
	}

}
