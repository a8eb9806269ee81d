package org.lockspring.upgrade;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import org.lockspring.upgrade.SmallProgram.Outcome;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

/** The work of a {@link SmallProgram}. A generated subclass has the locked method. */
public abstract class Deposits {

	@Autowired
	private Script script;

	@Autowired
	private JdbcTemplate jdbc;

	@Autowired
	private TransactionTemplate transactions;

	@Autowired
	private ObjectProvider<EntityManager> entities;

	/** Add to the balance, in the open transaction or in a new one. */
	String add(int amount) {
		int attempt = this.script.count("method");
		Outcome outcome = this.script.outcome;
		return this.transactions.execute((transaction) -> {
			int balance = write(amount);
			Assert.state(outcome != Outcome.FAILED && (outcome != Outcome.FAILED_ONCE || attempt > 1), "failed");
			if (outcome == Outcome.COMMIT_FAILED) {
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void beforeCommit(boolean readOnly) {
						throw new ArithmeticException("not committed");
					}

				});
			}
			return String.valueOf(balance);
		});
	}

	private int write(int amount) {
		EntityManager manager = this.entities.getIfAvailable();
		if (manager != null) {
			Account account = manager.find(Account.class, 1);
			account.balance += amount;
			return account.balance;
		}
		int balance = this.jdbc.queryForObject("SELECT balance FROM account", Integer.class) + amount;
		this.jdbc.update("UPDATE account SET balance = ?", balance);
		return balance;
	}

	@Entity(name = "Account")
	static class Account {

		@Id
		int id;

		int balance;

		String secret;

	}

}
