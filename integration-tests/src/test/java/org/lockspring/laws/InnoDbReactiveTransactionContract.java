package org.lockspring.laws;

import java.util.List;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.context.ApplicationContext;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Locks in reactive transactions where MySQL and MariaDB differ from other databases. */
abstract class InnoDbReactiveTransactionContract {

	private static final int CONNECTIONS = 3;

	private ReactiveDatabase database;

	private ConnectionPool pool;

	private DatabaseClient client;

	private String key;

	private ApplicationContext context;

	/** Create a database on a server with {@code innodb_rollback_on_timeout}. */
	abstract ReactiveDatabase database();

	@BeforeEach
	void create() {
		this.database = database();
		this.pool = this.database.pool(CONNECTIONS, true);
		this.client = DatabaseClient.create(this.pool);
		this.key = this.database.newCounter();
	}

	private void start(String claimTimeout) {
		this.context = this.database.start((beans) -> beans.registerBean(ConnectionFactory.class, () -> this.pool),
				List.of(), "lock.correctness.backend=memory", "lock.fencing.claim-on-acquire=false",
				"lock.fencing.claim-timeout=" + claimTimeout);
	}

	@AfterEach
	void noSessionHasChanged() {
		try {
			await().until(() -> this.pool.getMetrics().orElseThrow().acquiredSize() == 0);
			// Nested, so that each query has another connection
			Mono<Void> all = Mono.empty();
			for (int i = 0; i < CONNECTIONS; i++) {
				all = transaction(this.client.sql("SELECT CONCAT(@@autocommit + 0, ' ', @@innodb_lock_wait_timeout)")
					.mapValue(String.class)
					.one()
					.doOnNext((settings) -> assertThat(settings).isEqualTo("1 40"))
					.then(all));
			}
			all.block();
		}
		finally {
			this.database.close();
		}
	}

	private Mono<Void> transaction(Mono<Void> steps) {
		return TransactionalOperator
			.create(this.context.getBean(ReactiveTransactionManager.class),
					new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW))
			.transactional(steps);
	}

	private Mono<Void> locked(String key, Mono<Void> steps) {
		return this.context.getBean(ReactiveLockTemplate.class)
			.execute(LockRequest.of(key).withMode(LockMode.CORRECTNESS).withWaitTime(LongTtl.VALUE), (lease) -> steps);
	}

	private Mono<Long> read() {
		return this.client.sql("SELECT amount FROM counter").mapValue(Long.class).one();
	}

	private Mono<Void> deposit() {
		return read().flatMap((amount) -> this.client.sql("UPDATE counter SET amount = " + (amount + 1)).then());
	}

	private void insertClaim(long token) {
		this.database.jdbc()
			.update("REPLACE INTO lock_fence VALUES (?, ?, 'other', 'memory', CURRENT_TIMESTAMP)",
					new StoredNames("laws").of(this.key), token);
	}

	private static Mono<Void> elsewhere(Runnable action) {
		return Mono.<Void>fromRunnable(action).subscribeOn(Schedulers.boundedElastic());
	}

	@Test
	void transactionsThatHaveReadNothingWaitAndSucceed() {
		start("1m");
		Flux.range(0, 20).flatMap((i) -> transaction(locked(this.key, deposit()))).blockLast();
		assertThat(this.database.amount(this.key)).isEqualTo(20);
	}

	@Test
	void snapshotFromBeforeTheLastHolderIsRefused() {
		start("1m");
		Mono<Void> rival = elsewhere(() -> transaction(locked(this.key, deposit())).block());
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(transaction(read().then(rival).then(locked(this.key, deposit())))::block)
			.withMessageContaining("snapshot is older than the last holder");
		transaction(read().then(locked(this.key, deposit()))).block();
		assertThat(this.database.amount(this.key)).isEqualTo(2);
	}

	@Test
	void newKeysDoNotBlockTheirNeighbors() {
		start("5s");
		Mono<Void> neighbors = transaction(locked("a", Mono.empty())).then(locked("c", transaction(Mono.empty())));
		transaction(locked("b", elsewhere(neighbors::block))).block();
		locked("b2", transaction(elsewhere(transaction(locked("b3", Mono.empty()))::block))).block();
	}

	@Test
	void firstClaimWaitsNoLongerThanTheClaimTimeout() {
		start("200ms");
		this.database.jdbc().execute("BEGIN");
		insertClaim(Long.MAX_VALUE);
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> locked(this.key, transaction(deposit())).block(LongTtl.VALUE))
			.withMessageContaining("within 200 ms");
		this.database.jdbc().execute("ROLLBACK");
	}

	@Test
	void ignoredTimeoutOfAClaimCommitsAllOrNothing() {
		start("200ms");
		this.database.jdbc().execute("BEGIN");
		insertClaim(Long.MAX_VALUE);
		Throwable failure = catchThrowable(transaction(deposit()
			.then(locked(this.key, Mono.error(new AssertionError())).onErrorComplete(LockUnavailableException.class))
			.then(deposit()))::block);
		this.database.jdbc().execute("ROLLBACK");
		assertThat(failure).satisfiesAnyOf((ex) -> assertThat(ex).isNull(),
				(ex) -> assertThat(ex).isInstanceOf(UnexpectedRollbackException.class));
		assertThat(this.database.amount(this.key)).isEqualTo((failure == null) ? 2 : 0);
	}

	@Test
	void ignoredDeadlockOfAClaimCommitsNothing() {
		start("1m");
		// The database rolls back the smaller transaction, whichever waits first
		this.database.jdbc().execute("BEGIN");
		insertClaim(Long.MAX_VALUE);
		for (int i = 0; i < 20; i++) {
			this.database.jdbc().update("INSERT INTO lock_fence VALUES (?, 1, '', 'memory', CURRENT_TIMESTAMP)", i);
		}
		Mono<Void> rival = elsewhere(() -> {
			this.database.jdbc().update("UPDATE counter SET amount = 7");
			this.database.jdbc().execute("ROLLBACK");
		});
		Mono<Void> claim = locked(this.key, Mono.empty()).onErrorComplete(LockUnavailableException.class);
		assertThatExceptionOfType(UnexpectedRollbackException.class)
			.isThrownBy(transaction(deposit().then(Mono.when(claim, rival)).then(deposit()))::block);
		assertThat(this.database.amount(this.key)).isZero();
	}

	@Test
	void writeAfterARollbackByTheDatabaseIsStillFenced() {
		start("1m");
		Mono<Void> overtaken = this.client.sql("ROLLBACK").then().then(elsewhere(() -> insertClaim(Long.MAX_VALUE)));
		assertThat(catchThrowable(locked(this.key, transaction(overtaken.then(deposit())))::block))
			.isInstanceOf(StaleFencingTokenException.class);
		assertThat(this.database.amount(this.key)).isZero();
	}

}
