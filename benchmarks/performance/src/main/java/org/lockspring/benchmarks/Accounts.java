package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.Objects;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * The transaction of the whole job: it reads a row and writes it back. Without a lock,
 * simultaneous calls lose updates. All contestants run the same two statements.
 */
class Accounts {

	private final JdbcTemplate jdbc;

	Accounts(JdbcTemplate jdbc) {
		this.jdbc = jdbc;
	}

	@Transactional
	void deposit(long id) {
		deposit(id, "");
	}

	@Transactional
	void depositForUpdate(long id) {
		deposit(id, " FOR UPDATE");
	}

	@Transactional
	void depositWithAdvisoryLock(long id) {
		this.jdbc.queryForObject("SELECT pg_advisory_xact_lock(?)", String.class, id);
		deposit(id, "");
	}

	@Transactional
	void depositWithClaim(long id, long token) {
		Contestant.require(this.jdbc.update("UPDATE account_fence SET token = ? WHERE id = ? AND token <= ?", token, id,
				token) == 1, "stale token");
		deposit(id, "");
	}

	/** For callers that begin the transaction themselves. */
	void depositInOpenTransaction(long id) {
		deposit(id, "");
	}

	@Transactional
	@DistributedLock(key = "held", mode = LockMode.CORRECTNESS)
	void hold(Duration time) {
		try {
			Thread.sleep(time.toMillis());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	@Transactional
	@DistributedLock(key = "account:#{#id}")
	void depositEfficiently(long id) {
		deposit(id, "");
	}

	@Transactional
	@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
	void depositCorrectly(long id) {
		deposit(id, "");
	}

	private void deposit(long id, String rowLock) {
		Long balance = this.jdbc.queryForObject("SELECT balance FROM account WHERE id = ?" + rowLock, Long.class, id);
		this.jdbc.update("UPDATE account SET balance = ? WHERE id = ?", Objects.requireNonNull(balance) + 1, id);
	}

}
