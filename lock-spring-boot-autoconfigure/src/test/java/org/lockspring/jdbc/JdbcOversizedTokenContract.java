package org.lockspring.jdbc;

import java.time.Duration;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockBackend;
import org.lockspring.fencing.OversizedTokenContract;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

abstract class JdbcOversizedTokenContract extends OversizedTokenContract {

	private final DataSource database;

	private final JdbcLockBackend backend;

	JdbcOversizedTokenContract(DataSource database, String platform) {
		createTable(database, "schema-lock-" + platform + ".sql");
		this.database = database;
		this.backend = new JdbcLockBackend(database, Duration.ofDays(7), Duration.ofSeconds(30));
	}

	@Override
	protected LockBackend backend() {
		return this.backend;
	}

	@AfterEach
	void closeBackend() {
		this.backend.close();
	}

	@Test
	void counterAtTheMaximumNamesTheRecovery() {
		long before = nextToken();
		new JdbcTemplate(this.database).update("UPDATE lock_entry SET token = ?", Long.MAX_VALUE);
		Throwable refusal = catchThrowable(this::nextToken);
		assertThat(refusal).isInstanceOfSatisfying(LockUnavailableException.class,
				(ex) -> assertThat(ex.isRetryable()).isFalse());
		recover(this.database, refusal);
		assertThat(nextToken()).isGreaterThan(before).isLessThan(largestRaise());
	}

}
