package org.lockspring.laws;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.PoolMetrics;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.SenderLockException;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.core.ReactiveSenderLocks;
import org.lockspring.core.SenderLocks;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Cases that {@link ReactivePrograms} cannot express, mostly because callers wait. */
@Tag("slow")
@UsesServer("postgresql")
class OpenReactiveTransactionTests {

	private final ReactiveDatabase database = new ReactiveDatabase(Database.POSTGRESQL);

	private final ConnectionPool pool = this.database.pool(3, true);

	private final DatabaseClient client = DatabaseClient.create(this.pool);

	private final String key = this.database.newCounter();

	private final LockRequest request = LockRequest.of(this.key).withMode(LockMode.CORRECTNESS);

	private ApplicationContext context;

	private ReactiveLockTemplate locks;

	private void start(String... properties) {
		start(this.pool, properties);
	}

	private void start(ConnectionFactory connections, String... properties) {
		this.context = this.database.start((beans) -> beans.registerBean(ConnectionFactory.class, () -> connections),
				List.of(), Stream.concat(Stream.of("lock.correctness.backend=memory"), Stream.of(properties))
					.toArray(String[]::new));
		this.locks = this.context.getBean(ReactiveLockTemplate.class);
	}

	@AfterEach
	void nothingStaysHeld() {
		try (this.database) {
			await().until(() -> this.pool.getMetrics().orElseThrow().acquiredSize() == 0
					&& this.context.getBean(LockTemplate.class).locks().isEmpty());
		}
	}

	private <T> Mono<T> transaction(Mono<T> steps) {
		return TransactionalOperator
			.create(this.context.getBean(ReactiveTransactionManager.class),
					new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW))
			.transactional(steps);
	}

	private Mono<Void> deposit() {
		return this.client.sql("SELECT amount FROM counter")
			.mapValue(Long.class)
			.one()
			.flatMap((amount) -> this.client.sql("UPDATE counter SET amount = " + (amount + 1)).then());
	}

	private Mono<Void> deposit(LockRequest request) {
		return this.locks.execute(request, (lease) -> deposit());
	}

	private void insertClaim() {
		this.database.jdbc()
			.update("INSERT INTO lock_fence VALUES (?, 9000000000000000, 'other', 'memory', CURRENT_TIMESTAMP)",
					new StoredNames("laws").of(this.key));
	}

	@ParameterizedTest
	@EnumSource
	void fortyDepositsArriveThroughThreeConnections(LockMode mode) {
		start();
		Flux.range(0, 40)
			.flatMap((i) -> transaction(deposit(this.request.withMode(mode).withWaitTime(LongTtl.VALUE))))
			.blockLast();
		assertThat(this.database.amount(this.key)).isEqualTo(40);
	}

	@Test
	void claimWaitsNoLongerThanTheClaimTimeoutAndRestoresTheSetting() {
		start("lock.fencing.claim-timeout=200ms");
		this.database.jdbc().execute("BEGIN");
		insertClaim();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(transaction(deposit(this.request))::block)
			.withMessageContaining("Retry the whole transaction");
		this.database.jdbc().execute("ROLLBACK");
		assertThat(transaction(
				deposit(this.request).then(this.client.sql("SHOW lock_timeout").mapValue(String.class).one()))
			.block()).isEqualTo("0");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void cancellationDuringAClaimReleasesEverything(boolean transactionFirst) {
		start("lock.fencing.claim-on-acquire=false", "lock.fencing.claim-timeout=10m");
		this.database.jdbc().execute("BEGIN");
		insertClaim();
		Disposable call = (transactionFirst ? transaction(deposit(this.request))
				: this.locks.execute(this.request, (lease) -> transaction(deposit())))
			.subscribe();
		await().until(() -> !this.database.jdbc().queryForList("SELECT 1 FROM pg_locks WHERE NOT granted").isEmpty());
		call.dispose();
		this.database.jdbc().execute("ROLLBACK");
		transaction(deposit(this.request.withWaitTime(LongTtl.VALUE))).block();
		assertThat(this.database.amount(this.key)).isOne();
	}

	@Test
	void cancellationWhileAnInnerTransactionWaitsForAConnectionReleasesEverything() {
		start();
		Disposable call = transaction(deposit(this.request).then(transaction(transaction(transaction(Mono.empty())))))
			.subscribe();
		await().until(() -> this.pool.getMetrics().orElseThrow().acquiredSize() == 3
				&& this.pool.getMetrics().orElseThrow().pendingAcquireSize() == 1);
		call.dispose();
		transaction(deposit(this.request.withWaitTime(LongTtl.VALUE))).block();
		assertThat(this.database.amount(this.key)).isOne();
	}

	@Test
	void cancelledWaiterDoesNotGetTheConnectionOfItsOuterTransaction() {
		Thread caller = Thread.currentThread();
		start(new DelegatingConnectionFactory(this.pool) {

			@Override
			public Mono<Connection> create() {
				return Mono.from(super.create()).map((connection) -> stallingAfterRollback(connection, caller));
			}

		});
		Disposable call = transaction(
				this.locks.execute(this.request, (lease) -> transaction(transaction(transaction(Mono.empty())))))
			.subscribe();
		PoolMetrics metrics = this.pool.getMetrics().orElseThrow();
		await().until(() -> metrics.acquiredSize() == 3 && metrics.pendingAcquireSize() == 1);
		call.dispose();
		await().untilAsserted(() -> assertThat(metrics.acquiredSize()).isZero());
	}

	/** The driver's thread goes on, while the thread that has sent a rollback stalls. */
	private static Connection stallingAfterRollback(Connection connection, Thread stalling) {
		ProxyFactory proxy = new ProxyFactory(connection);
		proxy.addAdvice((MethodInterceptor) (call) -> !call.getMethod().getName().equals("rollbackTransaction")
				? call.proceed() : (Publisher<Void>) (subscriber) -> {
					connection.rollbackTransaction().subscribe(subscriber);
					if (Thread.currentThread().equals(stalling)) {
						await().pollDelay(Duration.ofSeconds(1)).until(() -> true);
					}
				});
		return (Connection) proxy.getProxy();
	}

	@Test
	void lostCounterIsHealedInsideTheTransaction() {
		start("lock.fencing.heal=true");
		insertClaim();
		transaction(deposit(this.request)).block();
		assertThat(this.database.amount(this.key)).isOne();
	}

	@Test
	void concurrentBranchFindsTheLockBusy() {
		start();
		Mono<Void> holder = this.locks.execute(this.request, (lease) -> Mono.never());
		transaction(holder.or(this.locks.tryExecute(this.request, (lease) -> deposit()))).block();
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(transaction(this.locks.<Void>execute("other", (lease) -> Mono.never())
				.or(deposit(LockRequest.of("other"))))::block)
			.withMessageContaining("concurrent branch");
		assertThat(this.database.amount(this.key)).isZero();
	}

	@ParameterizedTest
	@EnumSource
	void branchesAndTransactionsWithOverlappingKeysLoseNoDeposit(LockMode mode) {
		start();
		LockRequest shared = this.request.withMode(mode).withWaitTime(LongTtl.VALUE);
		List<LockRequest> both = List.of(shared, shared.withKey("other"));
		Mono<Void> branches = Flux.just(both, List.of(both.get(1), shared), both)
			.flatMap((requests) -> this.locks.executeAll(requests, (lease) -> deposit()))
			.then(deposit(shared));
		Flux.range(0, 10).flatMap((i) -> transaction(branches)).blockLast();
		assertThat(this.database.amount(this.key)).isEqualTo(40);
	}

	@Test
	void transactionKeepsAllLocksOfACallOrNone() {
		start();
		LockTemplate template = this.context.getBean(LockTemplate.class);
		LockRequest last = this.request.withKey("~last");
		Mono<Void> call = this.locks.executeAll(List.of(this.request, last), (lease) -> deposit()).then();
		Mono<Integer> held = Mono.fromSupplier(() -> template.locks().size());
		try (LockLease busy = template.acquireDetached(last)) {
			assertThat(transaction(call.onErrorComplete(LockNotAcquiredException.class).then(held)).block()).isOne();
		}
		assertThat(transaction(call.then(held)).block()).isEqualTo(2);
		assertThat(this.database.amount(this.key)).isOne();
	}

	@Test
	void lostCounterOfALaterKeyIsHealedWhileTheTransactionKeepsTheFirst() {
		start("lock.fencing.heal=true");
		insertClaim();
		transaction(this.locks.executeAll(List.of(this.request.withKey("!first"), this.request), (lease) -> deposit())
			.then()).block();
		assertThat(this.database.amount(this.key)).isOne();
	}

	@Test
	void callbackAfterTheCommitReentersTheLock() {
		start();
		TransactionSynchronization callback = new TransactionSynchronization() {

			@Override
			public Mono<Void> afterCommit() {
				return transaction(deposit(OpenReactiveTransactionTests.this.request));
			}

		};
		transaction(deposit(this.request).then(TransactionSynchronizationManager.forCurrentTransaction())
			.doOnNext((current) -> current.registerSynchronization(callback))).block();
		assertThat(this.database.amount(this.key)).isEqualTo(2);
	}

	@Test
	void oneTransactionServesSeveralTokensOfAKey() {
		start();
		ReactiveSenderLocks senders = new ReactiveSenderLocks(this.context.getBean(SenderLocks.class),
				this.context.getBean(LockTemplate.class));
		transaction(Flux.just(33, 34, 33, 34)
			.concatMap((token) -> senders.executeAll(List.of(this.key), this::deposit)
				.onErrorComplete(SenderLockException.class)
				.contextWrite((request) -> request.put(FencingTokenHeader.NAME,
						ReceiverPrograms.header(this.key, new FencingToken(token)))))
			.then()).block();
		assertThat(this.database.amount(this.key)).isEqualTo(3);
	}

}
