package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlKey;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.Repetitions;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

/**
 * Another transaction keeps rows of {@code lock_entry} locked.
 */
abstract class BlockedRowContract {

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final List<AutoCloseable> opened = new ArrayList<>();

	private final AtomicInteger connects = new AtomicInteger();

	private DataSource database;

	private Connection blocker;

	/** Create an empty database without a pool. */
	abstract DataSource freshDatabase();

	/** The platform in the name of the schema file. */
	abstract String platform();

	/** A query for the session's limit on waiting for a row. */
	abstract String lockTimeoutQuery();

	/** Whether a statement can limit its wait for a row that is not committed yet. */
	boolean limitsWaitForInsert() {
		return true;
	}

	@BeforeEach
	void createTable() throws SQLException {
		this.database = freshDatabase();
		new ResourceDatabasePopulator(
				new ClassPathResource("schema-lock-" + platform() + ".sql", JdbcLockBackend.class))
			.execute(this.database);
		this.blocker = this.database.getConnection();
		this.blocker.setAutoCommit(false);
	}

	@AfterEach
	void close() throws Exception {
		this.blocker.rollback();
		this.blocker.close();
		for (AutoCloseable closeable : this.opened) {
			closeable.close();
		}
		this.threads.shutdownNow();
	}

	private <T extends AutoCloseable> T open(T closeable) {
		this.opened.add(0, closeable);
		return closeable;
	}

	private HikariDataSource pool(int size) {
		HikariDataSource pool = open(new HikariDataSource());
		pool.setDataSource(new DelegatingDataSource(this.database) {

			@Override
			public Connection getConnection() throws SQLException {
				BlockedRowContract.this.connects.incrementAndGet();
				return super.getConnection();
			}

		});
		pool.setMaximumPoolSize(size);
		return pool;
	}

	private JdbcLockBackend backend(DataSource pool, Duration timeout) {
		return open(new JdbcLockBackend(pool, Duration.ofDays(7), timeout));
	}

	private void block(String name) throws SQLException {
		try (PreparedStatement select = this.blocker
			.prepareStatement("SELECT token FROM lock_entry WHERE name = ? FOR UPDATE")) {
			select.setObject(1, key(name));
			assertThat(select.executeQuery().next()).isTrue();
		}
	}

	private Object key(String name) throws SQLException {
		return JdbcSession.database(this.blocker, LockTables.DEFAULT).dialect().parameter(new SqlKey(name));
	}

	private static LockAttempt attempt(String name) {
		return new LockAttempt(name, UUID.randomUUID().toString(), LockMode.CORRECTNESS, LongTtl.VALUE, name);
	}

	private static LockEntry acquire(JdbcLockBackend backend, String name) {
		return ((Acquisition.Granted) backend.acquire(attempt(name)).toCompletableFuture().join()).entry();
	}

	private static void createFreeRow(JdbcLockBackend backend, String name) {
		acquire(backend, name).release().toCompletableFuture().join();
	}

	/** Call a method that must return although rows are blocked. */
	private <T> T returning(Supplier<T> method) throws Exception {
		return CompletableFuture.supplyAsync(method, this.threads).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
	}

	@Tag("slow")
	@ParameterizedTest
	@ValueSource(ints = { 1, 20 })
	void onlyTheLeasesOfBlockedRowsAreLost(int blocked) throws SQLException {
		JdbcLockBackend backend = backend(pool(5), LongTtl.VALUE);
		ExecutorService renewals = Executors.newFixedThreadPool(8);
		this.opened.add(renewals::shutdownNow);
		LockTemplate locks = open(new LockTemplate(new LockBackends(backend, backend),
				new LockSettings("app", Duration.ofSeconds(3), Duration.ZERO), List.of(), renewals, (loss) -> {
				}));
		List<LockLease> leases = IntStream.range(0, Repetitions.count(60, 200))
			.mapToObj((i) -> open(locks.acquire(LockRequest.of("k" + i))))
			.toList();
		for (LockLease lease : leases.subList(0, blocked)) {
			block(lease.name());
		}
		await().until(() -> leases.subList(0, blocked).stream().noneMatch(LockLease::isValid));
		// Further renewals compete with the releases of the lost leases
		int renewed = locks.locks().stream().mapToInt((lock) -> lock.renewals()).max().orElse(0);
		await().until(() -> locks.locks().stream().allMatch((lock) -> lock.renewals() > renewed + 1));
		assertThat(leases.stream().filter(LockLease::isValid).count()).isEqualTo(leases.size() - blocked);
	}

	@Test
	void blockedRequestsLeaveTheOnlyConnectionToOthersAndSucceedLater() throws Exception {
		JdbcLockBackend backend = backend(pool(1), LongTtl.VALUE);
		LockEntry renewed = acquire(backend, "renewed");
		LockEntry released = acquire(backend, "released");
		LockEntry replaced = acquire(backend, "replaced");
		acquire(backend, "deleted");
		StoredLock deleted = backend.find("deleted");
		createFreeRow(backend, "free");
		createFreeRow(backend, "raised");
		for (String name : List.of("renewed", "released", "replaced", "deleted", "free", "raised")) {
			block(name);
		}
		List<CompletableFuture<Acquisition>> acquisitions = List.of(
				onOtherThread(() -> backend.acquire(attempt("free"))),
				onOtherThread(() -> backend.handOver(replaced, attempt("replaced"))));
		CompletionStage<Ownership> renewal = returning(() -> renewed.renew(LongTtl.VALUE));
		CompletionStage<Ownership> release = returning(released::release);
		CompletionStage<Boolean> deletion = returning(() -> backend.delete(deleted));
		CompletionStage<?> raise = returning(() -> backend.raiseToken("raised", 1L << 60));
		for (int i = 0; i < 50; i++) {
			assertThat(returning(() -> acquire(backend, "other").release())).isCompletedWithValue(Ownership.HELD);
		}
		assertThat(acquisitions).noneMatch(CompletableFuture::isDone);
		assertThat(List.of(renewal, release, deletion, raise))
			.noneMatch((stage) -> stage.toCompletableFuture().isDone());

		this.blocker.rollback();
		assertThat(acquisitions).allSatisfy((acquisition) -> assertThat(acquisition).succeedsWithin(PATIENCE)
			.isInstanceOf(Acquisition.Granted.class));
		assertThat(renewal).succeedsWithin(PATIENCE).isEqualTo(Ownership.HELD);
		assertThat(release).succeedsWithin(PATIENCE).isEqualTo(Ownership.HELD);
		assertThat(deletion).succeedsWithin(PATIENCE).isEqualTo(true);
		assertThat(raise).succeedsWithin(PATIENCE);
		assertThat(acquire(backend, "raised").fencingToken().value()).isEqualTo((1L << 60) + 1);
		assertThat(this.connects).as("connections opened").hasValue(1);
	}

	private CompletableFuture<Acquisition> onOtherThread(Supplier<CompletionStage<Acquisition>> request) {
		return CompletableFuture.supplyAsync(request, this.threads).thenCompose((stage) -> stage);
	}

	@Test
	@Tag("slow")
	void blockedReaderThatAWriterOvertakesLeavesNoRow() throws Exception {
		JdbcLockBackend backend = backend(pool(2), LongTtl.VALUE);
		String name = "app:{key}";
		Supplier<LockAttempt> reader = () -> new LockAttempt(name, UUID.randomUUID().toString(), LockMode.EFFICIENCY,
				LongTtl.VALUE, name, true);
		LockEntry first = Entries.granted(backend, reader.get());
		block(name);
		CompletableFuture<Acquisition> second = onOtherThread(() -> backend.acquire(reader.get()));
		await().until(() -> backend.findAll(StoredNames.beside(name, "reader"), 10).size() == 2);
		backend.reserve(attempt(name)).toCompletableFuture().join();
		// Until its next try has seen the writer, the reader could still join
		await().until(() -> second.isDone() || backend.findAll(StoredNames.beside(name, "reader"), 10).size() == 1);
		this.blocker.rollback();
		assertThat(second).succeedsWithin(PATIENCE).isInstanceOf(Acquisition.Busy.class);
		first.release().toCompletableFuture().join();
		assertThat(backend.find(name)).isNull();
	}

	@Test
	void uncommittedRowLeavesTheOnlyConnectionToOthers() throws Exception {
		assumeThat(limitsWaitForInsert()).as("the database can limit the wait for an insert").isTrue();
		JdbcLockBackend backend = backend(pool(1), LongTtl.VALUE);
		try (PreparedStatement insert = this.blocker.prepareStatement("INSERT INTO lock_entry VALUES (?, '', 1, 0)")) {
			insert.setObject(1, key("new"));
			insert.executeUpdate();
		}
		CompletableFuture<Acquisition> acquisition = onOtherThread(() -> backend.acquire(attempt("new")));
		for (int i = 0; i < 50; i++) {
			assertThat(returning(() -> acquire(backend, "other").release())).isCompletedWithValue(Ownership.HELD);
		}
		assertThat(acquisition).isNotDone();
		this.blocker.commit();
		assertThat(acquisition).succeedsWithin(PATIENCE).isInstanceOf(Acquisition.Granted.class);
	}

	@Test
	void requestsFailAfterTheTimeoutAndNameTheCause() throws Exception {
		JdbcLockBackend backend = backend(pool(2), Duration.ofSeconds(1));
		LockEntry entry = acquire(backend, "k");
		block("k");
		CompletionStage<Ownership> renewal = returning(() -> entry.renew(LongTtl.VALUE));
		assertThat(onOtherThread(() -> backend.handOver(entry, attempt("k")))).succeedsWithin(PATIENCE)
			.isInstanceOfSatisfying(Acquisition.Refused.class, (refused) -> {
				assertThat(refused.reason()).hasMessageContaining("End the transaction that has locked its row");
				assertThat(refused.reason().isRetryable()).isTrue();
			});
		assertThat(renewal).failsWithin(PATIENCE)
			.withThrowableThat()
			.havingCause()
			.isInstanceOf(LockUnavailableException.class)
			.withMessageContaining("End the transaction that has locked its row");
	}

	@Test
	void closeEndsThePendingRequests() throws Exception {
		JdbcLockBackend backend = backend(pool(1), LongTtl.VALUE);
		LockEntry entry = acquire(backend, "k");
		block("k");
		CompletionStage<Ownership> release = returning(entry::release);
		backend.close();
		await().until(() -> release.toCompletableFuture().isCompletedExceptionally());
	}

	@Test
	void sessionKeepsItsLockTimeout() throws Exception {
		HikariDataSource pool = pool(1);
		JdbcLockBackend backend = backend(pool, LongTtl.VALUE);
		String before = lockTimeout(pool);
		LockEntry entry = acquire(backend, "k");
		block("k");
		CompletionStage<Ownership> release = returning(entry::release);
		this.blocker.rollback();
		assertThat(release).succeedsWithin(PATIENCE);
		assertThat(lockTimeout(pool)).isEqualTo(before);
	}

	private String lockTimeout(DataSource pool) {
		return new JdbcTemplate(pool).queryForObject(lockTimeoutQuery(), String.class);
	}

}
