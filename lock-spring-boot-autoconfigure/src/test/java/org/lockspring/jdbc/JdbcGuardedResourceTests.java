package org.lockspring.jdbc;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.GuardedResourceContract;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.FenceTables;
import org.lockspring.testing.UsesServer;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionStatus;

/**
 * Data in H2 that the guard for databases protects, in one transaction for each holder.
 */
@Tag("slow")
@UsesServer("h2")
class JdbcGuardedResourceTests extends GuardedResourceContract {

	private final HikariDataSource pool = new HikariDataSource();

	private final JdbcTemplate jdbc = new JdbcTemplate(this.pool);

	DataSource freshDatabase() {
		JdbcDataSource database = new JdbcDataSource();
		// A claim that would have to wait fails at once, and is repeated
		database.setUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=1");
		return database;
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	private JdbcFencingGuard guard() {
		return new JdbcFencingGuard(this.pool, "test", Duration.ofSeconds(5), JdbcFencingGuard.DEFAULT_RETENTION);
	}

	@Override
	protected Resource create() {
		if (this.pool.getDataSource() == null) {
			this.pool.setDataSource(freshDatabase());
			FenceTables.create(this.jdbc.getDataSource());
			this.jdbc.execute("CREATE TABLE account (id VARCHAR(40) PRIMARY KEY, balance BIGINT)");
		}
		String id = UUID.randomUUID().toString();
		this.jdbc.update("INSERT INTO account VALUES (?, 0)", id);
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				return new Transaction(id, token).requests();
			}

			@Override
			public long number() {
				return JdbcGuardedResourceTests.this.balance(id);
			}

		};
	}

	private long balance(String id) {
		return this.jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Long.class, id);
	}

	/** Has a thread of its own, which Spring binds the transaction to. */
	private final class Transaction {

		private final ExecutorService thread = Executors.newSingleThreadExecutor((task) -> {
			Thread created = new Thread(task);
			created.setDaemon(true);
			return created;
		});

		private final JdbcTransactionManager manager = new JdbcTransactionManager(JdbcGuardedResourceTests.this.pool);

		private final JdbcFencingGuard guard = guard();

		private final String id;

		private final FencingToken token;

		private TransactionStatus status;

		private long read;

		Transaction(String id, FencingToken token) {
			this.id = id;
			this.token = token;
		}

		List<Runnable> requests() {
			return List.of(inTransaction(this::begin), inTransaction(() -> this.read = balance(this.id)),
					inTransaction(() -> JdbcGuardedResourceTests.this.jdbc
						.update("UPDATE account SET balance = ? WHERE id = ?", this.read + 1, this.id)),
					inTransaction(() -> {
						this.manager.commit(this.status);
						this.thread.shutdown();
					}));
		}

		private void begin() {
			this.status = this.manager.getTransaction(null);
			try {
				this.guard.claimInTransaction(this.id, this.token, false);
			}
			catch (RuntimeException ex) {
				this.manager.rollback(this.status);
				throw (ex instanceof StaleFencingTokenException) ? ex
						: new CannotAcquireLockException("Another transaction has claimed", ex);
			}
		}

		private Runnable inTransaction(Runnable request) {
			return () -> {
				try {
					CompletableFuture.runAsync(request, this.thread).join();
				}
				catch (CompletionException ex) {
					throw (RuntimeException) ex.getCause();
				}
			};
		}

	}

}
