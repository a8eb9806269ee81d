package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.internal.BlockingBulkContract;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SqlServers;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Requests for many locks, on every database. */
abstract class JdbcBulkContract extends BlockingBulkContract {

	final HikariDataSource pool = new HikariDataSource();

	CountedStatements statements;

	private JdbcLockBackend backend;

	abstract String platform();

	@BeforeEach
	void start() {
		this.pool.setDataSource(SqlServers.freshDatabase(platform(), "lock"));
		this.pool.setMinimumIdle(1);
		this.statements = new CountedStatements(this.pool);
		this.backend = create(this.statements.dataSource(), Duration.ofSeconds(30));
	}

	private JdbcLockBackend create(DataSource connections, Duration timeout) {
		return new JdbcLockBackend(this.pool, LockTables.DEFAULT, (target) -> new DelegatingDataSource(connections),
				Duration.ofDays(7), timeout);
	}

	void restart(DataSource connections, Duration timeout) {
		this.backend.close();
		this.backend = create(connections, timeout);
	}

	@AfterEach
	void close() {
		this.backend.close();
		this.pool.close();
	}

	@Override
	protected LockBackend backend() {
		return this.backend;
	}

	@Override
	protected int requests() {
		return this.statements.andReset().size();
	}

	@Test
	void readersAndTokenBatchesAreServedAmongOtherKeys() {
		List<LockAttempt> attempts = attempts("k", 2);
		attempts.add(1, new LockAttempt("app:{shared}", "reader", LockMode.EFFICIENCY, LongTtl.VALUE, "shared", true));
		attempts.add(new LockAttempt("batch", "first", LockMode.CORRECTNESS, LongTtl.VALUE, "batch", false, 3));
		assertThat(granted(attempts).get(3).tokens()).isEqualTo(3);
		assertThat(backend().find("app:{shared}").owner()).matches(LockBackend::isReaders);
		assertThat(held(names(attempts))).hasSize(4);
	}

	@Test
	void exhaustedTokenRefusesOnlyItsOwnKey() {
		granted(attempts("k", 3)).forEach(BlockingBulkContract::release);
		new JdbcTemplate(this.pool).update("UPDATE lock_entry SET token = ? WHERE name = 'k0001'", Long.MAX_VALUE);
		assertThat(acquireAll(attempts("k", 3))).hasExactlyElementsOfTypes(Acquisition.Granted.class,
				Acquisition.Refused.class, Acquisition.Granted.class);
	}

	@Test
	void blockedRowEndsTheRequestAndLeavesNoUnknownEntry() throws SQLException {
		granted(attempts("k", 3)).forEach(BlockingBulkContract::release);
		restart(this.pool, Duration.ofSeconds(1));
		try (Connection blocker = this.pool.getConnection(); Statement statement = blocker.createStatement()) {
			blocker.setAutoCommit(false);
			statement.execute("SELECT token FROM lock_entry WHERE name = 'k0001' FOR UPDATE");
			List<Acquisition> answers = acquireAll(attempts("k", 3));
			assertThat(answers).hasExactlyElementsOfTypes(Acquisition.Granted.class, Acquisition.Refused.class,
					Acquisition.Refused.class);
			assertThat(((Acquisition.Refused) answers.get(1)).reason()).hasMessageContaining("End the transaction");
			blocker.rollback();
		}
		assertThat(held(names(attempts("k", 3)))).containsExactly("k0000");
	}

	@Test
	void databaseThatIsDownIsAskedOnce() {
		AtomicInteger connections = new AtomicInteger();
		restart(new DelegatingDataSource(this.pool) {

			@Override
			public Connection getConnection() throws SQLException {
				connections.incrementAndGet();
				throw new SQLException("down");
			}

		}, Duration.ofSeconds(1));
		assertThat(acquireAll(attempts("k", 300))).hasSize(300).hasOnlyElementsOfType(Acquisition.Refused.class);
		assertThat(connections).hasValue(1);
	}

	/**
	 * The order is not that of the collation. Single requests are those of all releases.
	 */
	@Test
	void overlappingRequestsGrantEachKeyOnce() {
		sendOverlappingRequests();
	}

	protected final void sendOverlappingRequests() {
		for (int round = 0; round < 12; round++) {
			String prefix = "r" + (round / 2) + "-";
			Map<String, LockEntry> holders = new ConcurrentHashMap<>();
			List<CompletableFuture<Void>> callers = IntStream.range(0, 4)
				.mapToObj((caller) -> CompletableFuture.runAsync(() -> {
					List<LockAttempt> attempts = attempts(prefix, 20 - caller);
					Collections.reverse(attempts);
					List<Acquisition> answers = (caller < 3) ? acquireAll(attempts)
							: attempts.stream().map((attempt) -> Entries.acquire(backend(), attempt)).toList();
					for (int i = 0; i < answers.size(); i++) {
						if (!(answers.get(i) instanceof Acquisition.Busy)) {
							assertThat(holders.put(attempts.get(i).name(), Entries.granted(answers.get(i)))).isNull();
						}
					}
				}, new SimpleAsyncTaskExecutor()))
				.toList();
			callers.forEach(CompletableFuture::join);
			assertThat(holders).hasSize(20);
			holders.values().forEach(BlockingBulkContract::release);
		}
	}

}
