package org.lockspring.r2dbc;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

import io.r2dbc.spi.ConnectionFactory;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.fencing.GuardedResourceContract;
import org.lockspring.fencing.HeldToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.r2dbc.internal.R2dbcLeaseParticipant;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

import org.springframework.core.io.ClassPathResource;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.r2dbc.connection.init.ResourceDatabasePopulator;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransaction;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Reactive transactions under a lock. */
abstract class FencedR2dbcTransactionContract extends GuardedResourceContract {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private static final String NAME = "app:{k}";

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final ReactiveLockTemplate locks = new ReactiveLockTemplate(
			new LockTemplate(this.store, new LockSettings("app")));

	private ConnectionFactory connections;

	private R2dbcFencingGuard guard;

	private FencedR2dbcTransactionManager manager;

	private DatabaseClient database;

	/** Create an empty database in which a claim does not wait for another one. */
	abstract ConnectionFactory freshDatabase();

	/** The platform in the name of the schema file. */
	abstract String platform();

	/** Fail in place of a claim that would wait, if the database cannot. */
	void failIfClaimed(String resource) {
	}

	@BeforeEach
	void createTables() {
		this.connections = freshDatabase();
		this.guard = new R2dbcFencingGuard(this.connections, LockTables.DEFAULT, "memory", Duration.ofSeconds(5),
				Duration.ofDays(7));
		this.manager = new FencedR2dbcTransactionManager(this.connections, this.guard);
		this.database = DatabaseClient.create(this.connections);
		new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-fence-" + platform() + ".sql"))
			.populate(this.connections)
			.block();
		execute("CREATE TABLE account (id VARCHAR(40) PRIMARY KEY, balance BIGINT)").block();
		execute("INSERT INTO account VALUES ('a', 0)").block();
	}

	private Mono<Long> execute(String sql) {
		return this.database.sql(sql).fetch().rowsUpdated();
	}

	private Mono<Long> balance(String id) {
		return this.database.sql("SELECT balance FROM account WHERE id = '" + id + "'")
			.map((row) -> row.get(0, Long.class))
			.one();
	}

	private TransactionalOperator transaction(int propagation) {
		return TransactionalOperator.create(this.manager, new DefaultTransactionDefinition(propagation));
	}

	private TransactionalOperator transaction() {
		return transaction(TransactionDefinition.PROPAGATION_REQUIRED);
	}

	private Mono<Long> deposit(int amount) {
		return execute("UPDATE account SET balance = balance + " + amount + " WHERE id = 'a'");
	}

	@Test
	void transactionClaimsTheTokenOfTheChain() {
		long token = this.locks
			.execute(REQUEST,
					(lease) -> transaction().transactional(deposit(1)).thenReturn(lease.fencingToken().value()))
			.block();
		assertThat(balance("a").block()).isOne();
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> this.guard.claim(NAME, new FencingToken(token, "other")));
		this.guard.claim(NAME, new FencingToken(token + 1, "other"));
	}

	@Test
	void transactionOfAStaleHolderDoesNotBegin() {
		this.guard.claim(NAME, new FencingToken(Long.MAX_VALUE, "later"));
		for (int i = 0; i < 3; i++) {
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(
						() -> this.locks.execute(REQUEST, (lease) -> transaction().transactional(deposit(1))).block())
				.satisfies((ex) -> assertThat(ex.getNewest().value()).isEqualTo(Long.MAX_VALUE));
		}
		assertThat(balance("a").block()).isZero();
	}

	@Test
	void refusalAfterAnEarlierCommitLeavesTheOutcomeUnknown() {
		// The guard blocks, and the driver's threads must not
		Mono<Void> overtaken = Mono
			.<Void>fromRunnable(() -> this.guard.claim(NAME, new FencingToken(Long.MAX_VALUE, "later")))
			.subscribeOn(Schedulers.boundedElastic());
		assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(
				() -> this.locks
					.execute(REQUEST,
							(lease) -> transaction().transactional(deposit(1))
								.then(overtaken)
								.then(transaction().transactional(deposit(1))))
					.block());
		assertThat(balance("a").block()).isOne();
	}

	@Test
	void transactionWhoseLeaseHasEndedRollsBack() {
		LockLease lease = new HeldToken(NAME, new FencingToken(1, "a"), false);
		assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> CurrentLock.with(lease, () -> transaction().transactional(deposit(1)).block()));
		assertThat(balance("a").block()).isZero();
	}

	@Test
	@Tag("extended")
	void transactionUnderALostEfficiencyLockRollsBack() {
		LockTemplate template = keepingTemplate();
		ReactiveLockTemplate keeping = new ReactiveLockTemplate(template);
		Mono<Long> losing = deposit(10).doOnNext(
				(rows) -> template.locks().forEach((held) -> template.revoke(held.key(), held.owner(), "a test")));
		assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> keeping.execute("a", (lease) -> transaction().transactional(losing)).block());
		assertThatExceptionOfType(LockLostException.class).isThrownBy(
				() -> transaction().transactional(keeping.execute("b", (lease) -> deposit(10)).then(losing)).block());
		assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(
				() -> keeping
					.execute("c",
							(lease) -> transaction().transactional(deposit(1))
								.then(transaction().transactional(losing)))
					.block());
		assertThat(balance("a").block()).isOne();
	}

	@Test
	@Tag("extended")
	void longestWaitEndsWhileTheTransactionKeepsAnotherLock() {
		LockTemplate template = keepingTemplate();
		ReactiveLockTemplate keeping = new ReactiveLockTemplate(template);
		LockRequest busy = LockRequest.of("busy").withTtl(Duration.ofMillis(50)).withWaitTime(Duration.ofHours(24));
		try (LockLease held = template.acquireDetached(LockRequest.of("busy"))) {
			Mono<Long> basket = keeping.execute("kept", (lease) -> deposit(1))
				.then(keeping.execute(busy, (lease) -> deposit(1)));
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> transaction().transactional(basket).block(Duration.ofSeconds(30)));
		}
	}

	private LockTemplate keepingTemplate() {
		return new LockTemplate(new LockBackends(this.store, this.store), LongTtl.settings("app"),
				List.of(new R2dbcLeaseParticipant(true, false, new Reporter())));
	}

	@Test
	void innerTransactionReliesOnTheClaimOfTheOuterOne() {
		Mono<Long> inner = transaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW)
			.transactional(execute("INSERT INTO account VALUES ('b', 1)"));
		Mono<Long> innermost = transaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW)
			.transactional(execute("INSERT INTO account VALUES ('c', 1)").then(inner));
		this.locks.execute(REQUEST, (lease) -> transaction().transactional(deposit(1).then(innermost).then(deposit(1))))
			.block();
		assertThat(balance("a").block()).isEqualTo(2);
		assertThat(balance("b").block()).isOne();
		assertThat(balance("c").block()).isOne();
	}

	@Test
	void innerCommitUnderALockInsideASnapshotIsSuspected() {
		LockMistakes mistakes = LockMistakes.failing();
		R2dbcLeaseParticipant participant = new R2dbcLeaseParticipant(true, false, mistakes.reporter());
		MemoryLockBackend store = new MemoryLockBackend();
		try (LockTemplate template = new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"),
				List.of(participant))) {
			for (int isolation : List.of(TransactionDefinition.ISOLATION_READ_COMMITTED,
					TransactionDefinition.ISOLATION_REPEATABLE_READ)) {
				DefaultTransactionDefinition outer = new DefaultTransactionDefinition();
				outer.setIsolationLevel(isolation);
				TransactionalOperator.create(this.manager, outer)
					.transactional(new ReactiveLockTemplate(template).execute(REQUEST.withCaller("Level#" + isolation),
							(lease) -> transaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW)
								.transactional(deposit(1))))
					.block();
			}
		}

		await().untilAsserted(() -> assertThat(mistakes.listWithSuspected()).singleElement()
			.asString()
			.contains("'Level#4' to lock.intended.inner-commit"));
	}

	@Test
	void transactionWithoutALockIsAnOrdinaryOne() {
		transaction().transactional(deposit(1)).block();
		assertThat(balance("a").block()).isOne();
		assertThat(this.database.sql("SELECT * FROM lock_fence").fetch().all().collectList().block()).isEmpty();
	}

	@Test
	void tokensOfAnotherStoreAreNotComparedUnlessTheyAreFromMemory() {
		R2dbcFencingGuard moved = new R2dbcFencingGuard(this.connections, LockTables.DEFAULT, "etcd",
				Duration.ofSeconds(5), Duration.ofDays(7));
		this.guard.claim(NAME, new FencingToken(9, "a"));
		moved.claim(NAME, new FencingToken(10, "b"));
		moved.claim(NAME + "2", new FencingToken(9, "a"));
		assertThatExceptionOfType(FencingTokenRegressionException.class)
			.isThrownBy(() -> this.guard.claim(NAME + "2", new FencingToken(1000, "b")))
			.withMessageContaining("DELETE FROM lock_fence WHERE namespace = 'etcd'");
	}

	@Test
	void missingTableIsReportedWithItsStatement() {
		try (R2dbcFencingGuard other = guard(new LockTables(null, "absent_", List.of()))) {
			for (ThrowingCallable use : List.<ThrowingCallable>of(other.verify()::block,
					() -> other.claim(NAME, new FencingToken(1, "a")))) {
				assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(use)
					.withMessageContainingAll("set lock.tables.schema", "CREATE TABLE IF NOT EXISTS absent_fence")
					.matches((ex) -> !ex.isRetryable());
			}
		}
	}

	@Test
	void tableMayHaveASchemaAndAPrefix() throws IOException {
		String schema = "s" + UUID.randomUUID().toString().replace("-", "");
		LockTables tables = new LockTables(schema, "app_", List.of());
		execute("CREATE SCHEMA " + schema).block();
		execute(tables.rename(new ClassPathResource("org/lockspring/jdbc/schema-fence-" + platform() + ".sql")
			.getContentAsString(StandardCharsets.UTF_8)
			.replace("owner VARCHAR(255)", "owner VARCHAR(64)"))).block();
		try (R2dbcFencingGuard other = guard(tables)) {
			other.verify().block();
			other.claim(NAME, new FencingToken(2, "o".repeat(100)));
			other.claim(NAME, new FencingToken(2, "o".repeat(100)));
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> other.claim(NAME, new FencingToken(2, "o".repeat(101))));
		}
		assertThat(tokens()).isEmpty();
	}

	@Test
	void oddNamesAreComparedWithTheRowsOfBothGuards() {
		for (String name : List.of("x".repeat(300), "a\0b", "é".repeat(200))) {
			insert(new FenceClaim(name, new FencingToken(5), "memory", false).key(), 5);
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.guard.claim(name, new FencingToken(4, "a")));
			this.guard.claim(name, new FencingToken(6, "a"));
		}
	}

	@Test
	void guardDeletesTheOldRowsOfItsOwnNamespaces() {
		insert("app:{old}", 1);
		insert(InnerCommits.of("app:{old}"), 2);
		insert("other:{old}", 3);
		execute("UPDATE lock_fence SET updated_at = TIMESTAMP '2020-01-01 00:00:00'").block();
		try (R2dbcFencingGuard cleaning = guard(LockTables.DEFAULT)) {
			cleaning.claim(NAME, new FencingToken(4, "a"));
			cleaning.housekeeping().clean();
		}
		assertThat(tokens()).containsExactly(3L, 4L);
	}

	private R2dbcFencingGuard guard(LockTables tables) {
		return new R2dbcFencingGuard(this.connections, tables, "memory", Duration.ofMinutes(1), Duration.ofDays(7));
	}

	private void insert(String key, long token) {
		execute("INSERT INTO lock_fence VALUES ('%s', %d, 'b', 'memory', CURRENT_TIMESTAMP)".formatted(key, token))
			.block();
	}

	private List<Long> tokens() {
		return this.database.sql("SELECT token FROM lock_fence ORDER BY token")
			.mapValue(Long.class)
			.all()
			.collectList()
			.block();
	}

	@Override
	protected Resource create() {
		String id = UUID.randomUUID().toString();
		execute("INSERT INTO account VALUES ('" + id + "', 0)").block();
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				return new Transaction(id, new HeldToken(id, token)).requests();
			}

			@Override
			public long number() {
				return balance(id).block();
			}

		};
	}

	/** A transaction whose requests are sent one by one. */
	private final class Transaction {

		private final Context context = TransactionContextManager.getOrCreateContext()
			.apply(TransactionContextManager.getOrCreateContextHolder().apply(Context.empty()));

		private final FencedR2dbcTransactionManager manager = FencedR2dbcTransactionContract.this.manager;

		private final String id;

		private final LockLease lease;

		private ReactiveTransaction status;

		private long read;

		Transaction(String id, LockLease lease) {
			this.id = id;
			this.lease = lease;
		}

		List<Runnable> requests() {
			return List.of(this::begin, () -> this.read = send(balance(this.id)),
					() -> send(execute(
							"UPDATE account SET balance = " + (this.read + 1) + " WHERE id = '" + this.id + "'")),
					() -> send(this.manager.commit(this.status)));
		}

		private void begin() {
			try {
				failIfClaimed(this.id);
				this.status = CurrentLock.with(this.lease,
						() -> send(this.manager.getReactiveTransaction(new DefaultTransactionDefinition())));
			}
			catch (StaleFencingTokenException ex) {
				throw ex;
			}
			catch (RuntimeException ex) {
				throw new CannotAcquireLockException("Another transaction has claimed", ex);
			}
		}

		private <T> T send(Mono<T> request) {
			return request.contextWrite(this.context).block();
		}

	}

}
