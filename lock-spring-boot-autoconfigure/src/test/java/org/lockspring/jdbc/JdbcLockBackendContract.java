package org.lockspring.jdbc;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockBackendContract;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.HandOverLimits;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.OnLoss;
import org.lockspring.core.OnUnavailable;
import org.lockspring.testing.Entries;
import org.lockspring.testing.Repetitions;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * What locks do on every database.
 */
public abstract class JdbcLockBackendContract extends LockBackendContract {

	static final Duration WEEK = Duration.ofDays(7);

	static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final Duration TTL = Duration.ofMinutes(1);

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final List<AutoCloseable> opened = new ArrayList<>();

	private DataSource database;

	private HikariDataSource pool;

	private JdbcLockBackend backend;

	private JdbcTemplate jdbc;

	/** Create an empty database without a pool. */
	abstract DataSource freshDatabase();

	/** The platform in the name of the schema file. */
	abstract String platform();

	/** What sets the time zone of a connection, to one that has daylight saving. */
	abstract String setTimeZone();

	@BeforeEach
	void createTable() {
		this.database = freshDatabase();
		createTable(this.database, platform());
		this.pool = pool(10);
		this.backend = backend(this.pool);
		this.jdbc = new JdbcTemplate(this.database);
	}

	public static void createTable(DataSource database, String platform) {
		new ResourceDatabasePopulator(new ClassPathResource("schema-lock-" + platform + ".sql", JdbcLockBackend.class))
			.execute(database);
	}

	@AfterEach
	void close() throws Exception {
		this.threads.shutdownNow();
		for (AutoCloseable closeable : this.opened) {
			closeable.close();
		}
	}

	private HikariDataSource pool(int size) {
		HikariDataSource created = new HikariDataSource();
		created.setDataSource(this.database);
		created.setMaximumPoolSize(size);
		created.setMinimumIdle(1);
		this.opened.add(created);
		return created;
	}

	private JdbcLockBackend backend(DataSource dataSource) {
		JdbcLockBackend created = new JdbcLockBackend(dataSource, WEEK, TIMEOUT);
		this.opened.add(created);
		return created;
	}

	@Override
	protected int rounds() {
		return Repetitions.count(6, super.rounds());
	}

	@Override
	protected LockBackend backend() {
		return this.backend;
	}

	static LockAttempt attempt(String name, Duration ttl) {
		return new LockAttempt(name, UUID.randomUUID().toString(), LockMode.CORRECTNESS, ttl, "'" + name + "'");
	}

	static LockEntry acquire(LockBackend backend, String name) {
		Acquisition acquisition = Entries.acquire(backend, attempt(name, TTL));
		assertThat(acquisition).isInstanceOf(Acquisition.Granted.class);
		return Entries.granted(acquisition);
	}

	private static boolean isBusy(LockBackend backend, String name) {
		return Entries.acquire(backend, attempt(name, TTL)) instanceof Acquisition.Busy;
	}

	private Acquisition handOver(LockEntry from, LockAttempt attempt) {
		return this.backend.handOver(from, attempt).toCompletableFuture().join();
	}

	private static Ownership release(LockEntry lease) {
		return lease.release().toCompletableFuture().join();
	}

	private static long token(LockEntry lease) {
		return lease.fencingToken().value();
	}

	/** Let every thread do the same, and wait for all. */
	private <T> List<T> together(int count, Callable<T> work) throws Exception {
		List<Future<T>> futures = new ArrayList<>();
		for (int i = 0; i < count; i++) {
			futures.add(this.threads.submit(work));
		}
		List<T> results = new ArrayList<>();
		for (Future<T> future : futures) {
			results.add(future.get(60, TimeUnit.SECONDS));
		}
		return results;
	}

	@Test
	void oneStatementAcquiresAndOneReleases() {
		CountedStatements counted = new CountedStatements(this.pool);
		JdbcLockBackend backend = backend(counted.dataSource());
		// The first request reads the width of the owner column
		acquire(backend, "first");
		counted.andReset();
		Set<String> used = new HashSet<>();
		for (LockMode mode : LockMode.values()) {
			for (String name : List.of("new-for-" + mode, "new-for-" + mode, "another-for-" + mode)) {
				LockAttempt attempt = new LockAttempt(name, UUID.randomUUID().toString(), mode, TTL, "");
				LockEntry lease = Entries.granted(backend, attempt);
				assertThat(counted.andReset()).as("to acquire").hasSize(statementsToAcquire(mode, used.add(name)));
				Entries.renew(lease, TTL);
				assertThat(counted.andReset()).as("to renew").hasSize(1);
				release(lease);
				assertThat(counted.andReset()).as("to release").hasSize(1);
			}
		}
		acquire(this.backend, "taken");
		assertThat(isBusy(backend, "taken")).isTrue();
		assertThat(counted.andReset()).as("to be told that it is busy").hasSizeLessThanOrEqualTo(statementsWhenBusy());
	}

	/** How many statements it takes to acquire a free lock. */
	int statementsToAcquire(LockMode mode, boolean newRow) {
		return 1;
	}

	/** How many statements it takes to learn whose end to wait for. */
	int statementsWhenBusy() {
		return 2;
	}

	@Test
	void callersTransactionNeitherHidesNorUndoesWhatIsLocked() {
		DataSource shared = new TransactionAwareDataSourceProxy(this.pool);
		for (JdbcLockBackend own : List.of(backend(this.pool), backend(shared))) {
			LockEntry before = acquire(own, "before");
			LockEntry[] inside = new LockEntry[1];
			new TransactionTemplate(new JdbcTransactionManager(this.pool)).executeWithoutResult((status) -> {
				new JdbcTemplate(this.pool).queryForList("SELECT 1 FROM lock_entry");
				inside[0] = acquire(own, "inside");
				assertThat(isBusy(this.backend, "inside")).isTrue();
				assertThat(release(before)).isEqualTo(Ownership.HELD);
				assertThat(release(acquire(this.backend, "before"))).isEqualTo(Ownership.HELD);
				status.setRollbackOnly();
			});
			assertThat(isBusy(this.backend, "inside")).isTrue();
			assertThat(release(before)).isEqualTo(Ownership.EXPIRED);
			assertThat(release(inside[0])).isEqualTo(Ownership.HELD);
		}
	}

	@Test
	void lockInsideAReadOnlyTransactionGoesToThePrimary() {
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return TransactionSynchronizationManager.isCurrentTransactionReadOnly() ? "replica" : "primary";
			}

		};
		routing.setTargetDataSources(Map.of("primary", this.pool, "replica", freshDatabase()));
		routing.afterPropertiesSet();
		JdbcLockBackend routed = backend(routing);
		TransactionTemplate readOnly = new TransactionTemplate(new JdbcTransactionManager(routing));
		readOnly.setReadOnly(true);
		readOnly.executeWithoutResult((status) -> {
			acquire(routed, "k");
			assertThat(TransactionSynchronizationManager.isCurrentTransactionReadOnly()).isTrue();
		});
		assertThat(isBusy(this.backend, "k")).isTrue();
	}

	private AbstractRoutingDataSource tenants(ThreadLocal<String> tenant, DataSource a, DataSource b) {
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected @Nullable Object determineCurrentLookupKey() {
				return tenant.get();
			}

		};
		routing.setTargetDataSources(Map.of("a", a, "b", b));
		routing.afterPropertiesSet();
		return routing;
	}

	private DataSource anotherDatabase() {
		DataSource other = freshDatabase();
		createTable(other, platform());
		return other;
	}

	@Test
	void lockStaysInTheDatabaseOfItsTenant() {
		ThreadLocal<String> tenant = new ThreadLocal<>();
		JdbcLockBackend routed = backend(
				new LazyConnectionDataSourceProxy(tenants(tenant, this.pool, anotherDatabase())));
		tenant.set("a");
		LockEntry lease = acquire(routed, "k");
		assertThat(isBusy(this.backend, "k")).isTrue();
		tenant.set("b");
		assertThat(release(acquire(routed, "k"))).isEqualTo(Ownership.HELD);
		tenant.remove();
		assertThat(Entries.renew(lease, TTL)).isEqualTo(Ownership.HELD);
		assertThat(release(lease)).isEqualTo(Ownership.HELD);
		assertThat(isBusy(this.backend, "k")).isFalse();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> acquire(routed, "k"))
			.withMessageContainingAll("'k'", "lookup key");
	}

	@ParameterizedTest
	@EnumSource
	void waiterOfAnotherTenantGetsALockInItsOwnDatabase(LockMode mode) throws Exception {
		ThreadLocal<String> tenant = new ThreadLocal<>();
		DataSource other = anotherDatabase();
		LockSettings settings = new LockSettings("app", TTL, Duration.ofSeconds(20), TTL, OnLoss.FLAG,
				new HandOverLimits(true, 1000, TTL), OnUnavailable.FAIL);
		LockTemplate template = new LockTemplate(backend(tenants(tenant, this.pool, other)), settings);
		this.opened.add(0, template);
		JdbcLockBackend otherBackend = backend(other);
		LockRequest request = LockRequest.of("k").withMode(mode);
		tenant.set("a");
		Future<Boolean> waiter;
		try (LockLease lease = template.acquire(request)) {
			CompletableFuture<Thread> started = new CompletableFuture<>();
			waiter = this.threads.submit(() -> {
				started.complete(Thread.currentThread());
				tenant.set("b");
				return template.execute(request, (own) -> isBusy(otherBackend, own.name()));
			});
			Thread thread = started.join();
			await().until(() -> thread.getState() == Thread.State.WAITING);
		}
		assertThat(waiter.get(20, TimeUnit.SECONDS)).isTrue();
	}

	@Test
	void ofThreeFirstAcquisitionsAtOnceExactlyOneIsGranted() throws Exception {
		for (int i = 0; i < 100; i++) {
			String name = "first-" + i;
			CyclicBarrier barrier = new CyclicBarrier(3);
			List<Boolean> busy = together(3, () -> {
				barrier.await();
				return isBusy(this.backend, name);
			});
			assertThat(busy).containsOnlyOnce(false);
		}
	}

	@Test
	void tokensOfTwoProcessesAreUniqueAndRise() throws Exception {
		List<Long> tokens = Collections.synchronizedList(new ArrayList<>());
		JdbcLockBackend other = backend(pool(5));
		int each = Repetitions.count(12, 50);
		together(8, () -> {
			JdbcLockBackend mine = ThreadLocalRandom.current().nextBoolean() ? this.backend : other;
			for (int granted = 0; granted < each;) {
				Optional<LockEntry> entry = Entries.ifFree(mine, attempt("k", TTL));
				if (entry.isPresent()) {
					tokens.add(token(entry.get()));
					assertThat(release(entry.get())).isEqualTo(Ownership.HELD);
					granted++;
				}
			}
			return null;
		});
		assertThat(tokens).hasSize(8 * each).isSorted().doesNotHaveDuplicates();
	}

	@Test
	void successorTakesOverFromTheHolderOnly() {
		LockEntry first = acquire(this.backend, "k");
		LockAttempt next = attempt("k", TTL);
		LockEntry second = Entries.granted(handOver(first, next));
		assertThat(token(second)).isGreaterThan(token(first));
		LockEntry again = Entries.granted(handOver(first, next));
		assertThat(token(again)).isEqualTo(token(second));
		assertThat(Entries.renew(first, TTL)).isEqualTo(Ownership.TAKEN);
		assertThat(handOver(first, attempt("k", TTL))).isInstanceOf(Acquisition.Busy.class);
		assertThat(release(second)).isEqualTo(Ownership.HELD);
	}

	@ParameterizedTest
	@ValueSource(strings = { "TRANSACTION_READ_COMMITTED", "TRANSACTION_REPEATABLE_READ", "TRANSACTION_SERIALIZABLE" })
	@Tag("slow")
	void manyWhoLockTheSameFewKeysMeetNoErrorAtAnyIsolation(String isolation) throws Exception {
		HikariDataSource strict = new HikariDataSource();
		strict.setDataSource(this.database);
		strict.setTransactionIsolation(isolation);
		strict.setMaximumPoolSize(10);
		this.opened.add(strict);
		JdbcLockBackend one = backend(strict);
		JdbcLockBackend two = backend(strict);
		List<Integer> granted = together(20, () -> {
			int count = 0;
			for (int i = 0; i < Repetitions.count(10, 400); i++) {
				int key = ThreadLocalRandom.current().nextInt(5);
				Optional<LockEntry> entry = Entries.ifFree(ThreadLocalRandom.current().nextBoolean() ? one : two,
						attempt("key-" + key, TTL));
				if (entry.isPresent()) {
					assertThat(Entries.renew(entry.get(), TTL)).isEqualTo(Ownership.HELD);
					assertThat(release(entry.get())).isEqualTo(Ownership.HELD);
					count++;
				}
			}
			return count;
		});
		assertThat(granted.stream().mapToInt(Integer::intValue).sum()).isPositive();
		for (int key = 0; key < 5; key++) {
			assertThat(isBusy(this.backend, "key-" + key)).as("left behind").isFalse();
		}
	}

	@Test
	void whatIsStoredKnowsNoTimeZone() {
		TimeZone before = TimeZone.getDefault();
		HikariDataSource elsewhere = new HikariDataSource();
		elsewhere.setDataSource(this.database);
		elsewhere.setConnectionInitSql(setTimeZone());
		this.opened.add(elsewhere);
		try {
			TimeZone.setDefault(TimeZone.getTimeZone("Asia/Seoul"));
			acquire(backend(elsewhere), "k");
			TimeZone.setDefault(TimeZone.getTimeZone("America/New_York"));
			assertThat(isBusy(this.backend, "k")).isTrue();
		}
		finally {
			TimeZone.setDefault(before);
		}
		long left = this.jdbc.queryForObject("SELECT expires_at FROM lock_entry", Long.class) / 1000
				- System.currentTimeMillis();
		assertThat(Duration.ofMillis(left)).isBetween(TTL.minusSeconds(10), TTL.plusSeconds(1));
	}

	@Test
	void connectionsGoBackAsTheyCame() throws Exception {
		HikariDataSource manual = new HikariDataSource();
		manual.setDataSource(this.database);
		manual.setAutoCommit(false);
		this.opened.add(manual);
		release(acquire(backend(manual), "k"));
		assertThat(isBusy(this.backend, "k")).isFalse();
		try (Connection single = this.database.getConnection()) {
			single.setAutoCommit(false);
			int before = single.getNetworkTimeout();
			JdbcLockBackend bare = backend(CountedStatements.unclosable(single));
			acquire(bare, "bare");
			assertThat(isBusy(this.backend, "bare")).isTrue();
			assertThat(single.getAutoCommit()).isFalse();
			assertThat(single.getNetworkTimeout()).isEqualTo(before);
		}
	}

	@Test
	void rowsOfNamesThatNobodyUsesAreDeletedAndTokensStillRise() {
		long oldest = token(acquire(this.backend, "one-off"));
		release(acquire(this.backend, "recent"));
		acquire(this.backend, "held");
		long eightDays = Duration.ofDays(8).toNanos() / 1000;
		this.jdbc.update("UPDATE lock_entry SET token = token - ?, expires_at = expires_at - ? WHERE token = ?",
				eightDays, eightDays, oldest);
		this.jdbc.update("UPDATE lock_entry SET token = token - ? WHERE expires_at > token", eightDays);
		this.jdbc.batchUpdate("INSERT INTO lock_entry VALUES (?, 'gone', 1, 0)",
				IntStream.range(0, 2500).mapToObj((i) -> new Object[] { "old-" + i }).toList());
		release(acquire(this.backend, "old-0"));
		this.backend.housekeeping().clean();
		assertThat(this.jdbc.queryForList("SELECT name FROM lock_entry", String.class))
			.containsExactlyInAnyOrder("recent", "held", "old-0");
		assertThat(isBusy(this.backend, "held")).isTrue();
		assertThat(token(acquire(this.backend, "one-off"))).isGreaterThan(oldest);
	}

	@Test
	void missingTableNamesTheStatementThatCreatesItAndIsNotRemembered() {
		this.jdbc.execute("DROP TABLE lock_entry");
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> acquire(this.backend, "k"))
			.withMessageContainingAll("'k'", "CREATE TABLE", "lock_entry", "lock.tables.initialize")
			.satisfies((ex) -> assertThat(ex.isRetryable()).isFalse());
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(this.backend::requireTable);
		createTable(this.database, platform());
		this.backend.requireTable();
		acquire(this.backend, "k");
	}

	@ParameterizedTest
	@EnumSource
	void assumptionsAreNamed(LockMode mode) {
		assertThat(this.backend.assumptions(mode)).hasSizeGreaterThanOrEqualTo(3);
	}

}
