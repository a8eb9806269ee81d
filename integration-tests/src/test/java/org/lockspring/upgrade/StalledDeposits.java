package org.lockspring.upgrade;

import java.util.concurrent.Semaphore;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The part of {@link LedgerProgram} that stalls with open transactions. */
@RestController
class StalledDeposits {

	private final Semaphore resumed = new Semaphore(0);

	private final JdbcTemplate jdbc;

	private final PlatformTransactionManager transactions;

	StalledDeposits(JdbcTemplate jdbc, PlatformTransactionManager transactions) {
		this.jdbc = jdbc;
		this.transactions = transactions;
	}

	/** Write both rows that a transfer needs, and wait for {@link #resume}. */
	@GetMapping("/deposit")
	@Transactional
	@DistributedLock(key = "alice", mode = LockMode.CORRECTNESS, waitTime = "2m")
	public String deposit(Propagation inner) {
		this.jdbc.update("UPDATE account SET balance = balance + 100 WHERE name = 'alice'");
		TransactionTemplate transaction = new TransactionTemplate(this.transactions);
		transaction.setPropagationBehavior(inner.value());
		transaction.executeWithoutResult((status) -> {
			this.jdbc.update("UPDATE account SET balance = balance + 100 WHERE name = 'bob'");
			this.resumed.acquireUninterruptibly();
		});
		return "deposited";
	}

	@GetMapping("/deposit/state")
	public String state() {
		return this.resumed.hasQueuedThreads() ? "stalled" : "not stalled";
	}

	@GetMapping("/deposit/resume")
	public void resume() {
		this.resumed.release();
	}

}
