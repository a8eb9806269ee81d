package org.lockspring.laws;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import org.lockspring.LockException;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockSettings;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Backend;
import org.lockspring.testing.H2Sessions;

import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

import static org.awaitility.Awaitility.await;

/**
 * The second instance, which also resets and reads the journals. It works on another
 * thread, because transactions and leases are bound to the thread of the program.
 */
record JournalRival(Database database, JournalInstance instance, boolean allGuards, Executor thread) {

	void createTables() {
		databases().forEach((jdbc) -> {
			jdbc.execute("CREATE TABLE IF NOT EXISTS journal (id INT PRIMARY KEY, letters VARCHAR(100))");
			jdbc.execute("DELETE FROM journal");
			jdbc.execute("INSERT INTO journal VALUES (1, ''), (2, '')");
		});
		if (this.database == Database.POSTGRESQL) {
			// Otherwise, the table scans and their conflicts would begin whenever
			// autovacuum runs
			databases().get(0).execute("ANALYZE journal");
		}
	}

	private List<JdbcTemplate> databases() {
		JdbcTemplate primary = new JdbcTemplate(this.instance.get(DataSource.class));
		return this.allGuards
				? List.of(primary, new JdbcTemplate(this.instance.get(JournalApplication.Second.class).pool()))
				: List.of(primary);
	}

	void reset() {
		databases().forEach((jdbc) -> jdbc.execute("UPDATE journal SET letters = ''"));
		if (this.allGuards) {
			this.instance.get(StringRedisTemplate.class).opsForValue().set(this.instance.redisKey(), "");
		}
	}

	List<String> journals() {
		List<String> journals = new ArrayList<>(
				databases().get(0).queryForList("SELECT letters FROM journal ORDER BY id", String.class));
		if (this.allGuards) {
			journals.add(databases().get(1).queryForObject("SELECT letters FROM journal WHERE id = 1", String.class));
			journals.add(this.instance.get(StringRedisTemplate.class).opsForValue().get(this.instance.redisKey()));
		}
		return journals;
	}

	boolean seesWaitingUpdate() {
		JdbcTemplate jdbc = databases().get(0);
		return switch (this.database) {
			case H2 -> H2Sessions.anyWaits(jdbc);
			case POSTGRESQL -> !jdbc.queryForList("SELECT 1 FROM pg_locks WHERE NOT granted").isEmpty();
			case MARIADB, MYSQL ->
				!jdbc.queryForList("SELECT 1 FROM information_schema.processlist WHERE info LIKE 'update journal%'")
					.isEmpty();
		};
	}

	/** Remove the lock from its store. */
	void evict(Backend backend) {
		String name = new StoredNames(this.instance.get(LockSettings.class).namespace()).of(Journal.KEY);
		CompletableFuture.runAsync(() -> {
			if (backend == Backend.REDIS) {
				this.instance.get(StringRedisTemplate.class).delete(name);
			}
			else {
				// A release may have the row at this moment
				await().pollInSameThread()
					.pollDelay(Duration.ZERO)
					.ignoreExceptionsInstanceOf(DataAccessException.class)
					.untilAsserted(() -> databases().get(0)
						.update("UPDATE lock_entry SET expires_at = 0 WHERE name = ?", name));
			}
		}, this.thread).join();
	}

	/**
	 * Append a digit to all journals.
	 * @param inner whether to commit with {@code REQUIRES_NEW}, and then roll back
	 * @return {@code false} if the lock or a row was busy
	 */
	boolean append(String digit, boolean inner) {
		AtomicBoolean written = new AtomicBoolean();
		CompletableFuture.runAsync(() -> {
			if (wouldSpin()) {
				return;
			}
			try {
				this.instance.get(JournalApplication.Declaring.class).correct(() -> {
					write(digit, inner);
					written.set(true);
					if (inner) {
						TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
					}
				});
			}
			catch (LockException | DataAccessException | TransactionException ex) {
				written.set(false);
			}
			this.instance.settle();
		}, this.thread).join();
		return written.get();
	}

	/** H2 ignores the lock timeout if the other transaction has undone a statement. */
	private boolean wouldSpin() {
		return this.database == Database.H2 && H2Sessions.anyHasWritten(databases().get(0));
	}

	private void write(String digit, boolean inner) {
		this.instance.transaction(inner ? Propagation.REQUIRES_NEW : Propagation.REQUIRED)
			.executeWithoutResult((status) -> {
				this.instance.rows(Access.JDBC_TEMPLATE).append(1, digit);
				this.instance.rows(Access.JDBC_TEMPLATE).append(2, digit);
			});
		if (this.allGuards) {
			this.instance.appendToSecond(digit);
			this.instance.appendToRedis(digit, true);
		}
	}

}
