package org.lockspring.laws;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import javax.sql.DataSource;

import org.lockspring.testing.CheckedThread;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Undoes the claim of the first transaction of a {@link Borrower} program. */
final class LenderFaults {

	private final JdbcTemplate lender;

	private final JournalInstance other;

	private final JdbcTemplate server;

	private final boolean innoDb;

	private Long connection;

	LenderFaults(JdbcTemplate lender, JournalRival rival) {
		this.lender = lender;
		this.other = rival.instance();
		this.server = new JdbcTemplate(this.other.get(DataSource.class));
		this.innoDb = rival.database().isInnoDb();
	}

	/** Called in the first transaction. */
	void identifyLender() {
		this.connection = this.lender.queryForObject(this.innoDb ? "SELECT CONNECTION_ID()" : "SELECT pg_backend_pid()",
				Long.class);
	}

	void rollBack() {
		this.lender.execute("ROLLBACK");
	}

	void fail() {
		if (this.innoDb) {
			loseDeadlock();
		}
		else {
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.lender.execute("SELECT 1 / 0"));
		}
	}

	/** InnoDB's victim is the transaction that has changed fewer rows. */
	private void loseDeadlock() {
		String update = "UPDATE journal SET letters = CONCAT(letters, '-') WHERE id = ?";
		this.lender.update(update, 3);
		CompletableFuture<Boolean> locked = new CompletableFuture<>();
		CheckedThread winner = new CheckedThread(
				() -> this.other.transaction(Propagation.REQUIRED).executeWithoutResult((status) -> {
					for (int i = 0; i < 40; i++) {
						this.server.update(update, 4);
					}
					locked.complete(true);
					this.server.update(update, 3);
					status.setRollbackOnly();
				}));
		winner.start();
		assertThat(locked).succeedsWithin(Duration.ofMinutes(1));
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.lender.update(update, 4));
		winner.assertSucceeds();
	}

	/** Return when the server has freed the connection's locks. */
	void closeConnection() {
		// On the holder's thread, these statements would be under its lock
		CheckedThread administrator = new CheckedThread(() -> {
			if (isConnected()) {
				this.server
					.execute((this.innoDb ? "KILL %d" : "SELECT pg_terminate_backend(%d)").formatted(this.connection));
				await().pollInSameThread()
					.pollDelay(Duration.ZERO)
					.pollInterval(Duration.ofMillis(2))
					.until(() -> !isConnected());
			}
		});
		administrator.start();
		administrator.assertSucceeds();
	}

	private boolean isConnected() {
		return !this.server
			.queryForList(this.innoDb ? "SELECT 1 FROM information_schema.processlist WHERE id = ?"
					: "SELECT 1 FROM pg_locks WHERE pid = ?", this.connection)
			.isEmpty();
	}

}
