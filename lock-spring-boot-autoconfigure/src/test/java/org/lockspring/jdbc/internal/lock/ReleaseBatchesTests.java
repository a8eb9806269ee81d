package org.lockspring.jdbc.internal.lock;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.jdbc.JdbcLockBackendContract;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Releases that wait for a connection are sent together, and each gets its own answer.
 */
@Tag("slow")
@UsesServer({ "postgresql", "mysql" })
class ReleaseBatchesTests {

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private static final int SIZE = 5;

	private final AtomicInteger connections = new AtomicInteger();

	private volatile CompletableFuture<Boolean> free = CompletableFuture.completedFuture(true);

	private DataSource database;

	private JdbcLockBackend backend;

	private List<LockEntry> entries;

	private void start(String platform) {
		this.database = platform.equals("mysql") ? MySqlServer.freshDatabase() : PostgresServer.freshDatabase();
		JdbcLockBackendContract.createTable(this.database, platform);
		DataSource pool = new AbstractDataSource() {

			@Override
			public Connection getConnection() throws SQLException {
				ReleaseBatchesTests.this.connections.incrementAndGet();
				if (!ReleaseBatchesTests.this.free.join()) {
					throw new SQLException("no connection");
				}
				return ReleaseBatchesTests.this.database.getConnection();
			}

			@Override
			public Connection getConnection(String username, String password) {
				throw new UnsupportedOperationException();
			}

		};
		this.backend = new JdbcLockBackend(this.database, LockTables.DEFAULT, (target) -> pool, Duration.ofDays(7),
				LongTtl.VALUE);
		this.entries = IntStream.range(0, SIZE).mapToObj((i) -> Entries.granted(this.backend, attempt(i))).toList();
	}

	private static LockAttempt attempt(int number) {
		return new LockAttempt("k" + number, UUID.randomUUID().toString(),
				(number % 2 == 0) ? LockMode.EFFICIENCY : LockMode.CORRECTNESS, LongTtl.VALUE, "k" + number);
	}

	@AfterEach
	void close() {
		this.backend.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mysql" })
	void oneConnectionReleasesAllAndNoOtherLock(String platform) {
		start(platform);
		Entries.granted(this.backend, attempt(SIZE));
		assertThat(releaseTogether(true)).allSatisfy(ReleaseBatchesTests::assertHeld);
		assertThat(this.connections).hasValue(1);
		assertThat(this.backend.findAll("k", 10)).extracting(StoredLock::name).containsExactly("k" + SIZE);
	}

	@ParameterizedTest
	@CsvSource({ "postgresql, expires_at = 1, EXPIRED", "mysql, expires_at = 1, EXPIRED",
			"postgresql, owner = 'next', TAKEN", "mysql, owner = 'next', TAKEN", "postgresql, token = 1, TAKEN",
			"mysql, token = 1, TAKEN" })
	void onlyTheLostLockIsReportedAsLost(String platform, String change, Ownership expected) {
		start(platform);
		new JdbcTemplate(this.database).update("UPDATE lock_entry SET " + change + " WHERE name = 'k1'");
		assertThat(releaseTogether(true).stream().map(CompletableFuture::join)).containsExactly(Ownership.HELD,
				expected, Ownership.HELD, Ownership.HELD, Ownership.HELD);
		assertThat(this.backend.findAll("k", 10)).hasSize((expected == Ownership.TAKEN) ? 1 : 0);
	}

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mysql" })
	void blockedRowDelaysOnlyItsOwnRelease(String platform) throws SQLException {
		start(platform);
		try (Connection blocker = this.database.getConnection(); Statement statement = blocker.createStatement()) {
			blocker.setAutoCommit(false);
			statement.execute("SELECT token FROM lock_entry WHERE name = 'k0' FOR UPDATE");
			List<CompletableFuture<Ownership>> releases = releaseTogether(true);
			assertThat(releases.subList(1, SIZE)).allSatisfy(ReleaseBatchesTests::assertHeld);
			assertThat(releases.get(0)).isNotDone();
			blocker.rollback();
			assertHeld(releases.get(0));
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mysql" })
	void eachCallerLearnsOfAFailureAndCanRepeatItsRelease(String platform) {
		start(platform);
		assertThat(releaseTogether(false)).allSatisfy((release) -> assertThat(release).failsWithin(PATIENCE)
			.withThrowableThat()
			.withCauseInstanceOf(LockUnavailableException.class));
		assertThat(releaseTogether(true)).allSatisfy(ReleaseBatchesTests::assertHeld);
	}

	private static void assertHeld(CompletableFuture<Ownership> release) {
		assertThat(release).succeedsWithin(PATIENCE).isEqualTo(Ownership.HELD);
	}

	private List<CompletableFuture<Ownership>> releaseTogether(boolean connects) {
		this.free = new CompletableFuture<>();
		this.connections.set(0);
		List<CompletableFuture<Ownership>> releases = new ArrayList<>();
		for (LockEntry entry : this.entries) {
			CompletableFuture<Thread> caller = new CompletableFuture<>();
			releases.add(CompletableFuture.supplyAsync(() -> {
				caller.complete(Thread.currentThread());
				return entry.release();
			}, new SimpleAsyncTaskExecutor()).thenCompose((stage) -> stage));
			await().until(() -> caller.join().getState() == Thread.State.WAITING);
		}
		this.free.complete(connects);
		return releases;
	}

}
