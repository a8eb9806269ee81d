package org.lockspring.core;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlText;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.core.io.ClassPathResource;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Callers that wait together get their tokens from one request. */
@UsesServer("redis")
class TokenBatchTests {

	/** The time for hand-overs is a twentieth of it, which no slow machine uses up. */
	private static final Duration TTL = Duration.ofHours(10);

	private static final LockRequest REQUEST = LockRequest.of("coupon")
		.withMode(LockMode.CORRECTNESS)
		.withTtl(TTL)
		.withWaitTime(LongTtl.VALUE);

	private final List<AutoCloseable> opened = new ArrayList<>();

	private final List<LockAttempt> requests = new CopyOnWriteArrayList<>();

	private final String namespace = UUID.randomUUID().toString();

	private LockBackend store;

	private LockTemplate template;

	private int waiting;

	@AfterEach
	void close() throws Exception {
		for (int i = this.opened.size() - 1; i >= 0; i--) {
			this.opened.get(i).close();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis", "h2", "standard" })
	void oneRequestServesAllThatWait(String store) {
		open(store.equals("redis") ? redis() : jdbc(store.equals("h2") ? List.of() : List.of(withStatement(""))), true);
		List<FencingToken> tokens = new ArrayList<>();
		for (CompletableFuture<LockLease> caller : rush(5)) {
			try (LockLease lease = caller.join()) {
				tokens.add(lease.fencingToken());
				assertThat(lease.remaining()).isBetween(TTL.multipliedBy(98).dividedBy(100), TTL);
			}
		}
		long first = tokens.get(0).value();
		assertThat(tokens).extracting(FencingToken::value)
			.containsExactlyElementsOf(LongStream.range(first, first + 5).boxed().toList());
		assertThat(tokens).extracting(FencingToken::owner).doesNotHaveDuplicates();
		assertThat(this.requests).extracting(LockAttempt::tokens).containsExactly(1, 5);
		assertThat(this.template.isLocked(REQUEST.key())).isFalse();
	}

	@Test
	void backendWithoutTheCapabilityIsAskedForEachTokenWithTheCallersTtl() {
		open(redis(), false);
		rush(3).forEach((caller) -> caller.join().close());
		assertThat(this.requests).hasSize(4).allMatch((attempt) -> attempt.tokens() == 1 && attempt.ttl().equals(TTL));
	}

	@Test
	void dialectWhoseStatementIssuesOneTokenIsAskedForEach() {
		String statement = LockTables.DEFAULT.in("H2", "").dialect().text(SqlText.ENTRY_ACQUIRE);
		open(jdbc(List.of(withStatement(statement.replace(":tokens", "1")))), true);
		rush(3).forEach((caller) -> caller.join().close());
		assertThat(this.requests).hasSize(4);
	}

	@Test
	void callerThatArrivesLaterDoesNotGetTheTokenOfOneThatHasGivenUp() {
		open(redis(), true);
		LockLease holder = this.template.acquireDetached(REQUEST);
		CompletableFuture<LockLease> first = enter(REQUEST);
		Thread impatient = new Thread(() -> assertThatExceptionOfType(RuntimeException.class)
			.isThrownBy(() -> this.template.acquireDetached(REQUEST)));
		impatient.start();
		await().until(() -> this.template.locks().size() == 3);
		holder.close();
		first.join();
		impatient.interrupt();
		await().until(() -> this.template.locks().size() == 1);
		this.waiting = 0;
		CompletableFuture<LockLease> late = enter(REQUEST);
		first.join().close();
		late.join().close();
		assertThat(this.requests).extracting(LockAttempt::tokens).containsExactly(1, 2, 1);
	}

	@Test
	void callerWithAnotherTtlEndsTheBatch() {
		open(redis(), true);
		LockLease holder = this.template.acquireDetached(REQUEST);
		List<CompletableFuture<LockLease>> callers = List.of(enter(REQUEST), enter(REQUEST),
				enter(REQUEST.withTtl(Duration.ofHours(1))));
		holder.close();
		callers.forEach((caller) -> caller.join().close());
		assertThat(this.requests).extracting(LockAttempt::ttl)
			.containsExactly(TTL, TTL.plusMinutes(30), Duration.ofHours(1));
	}

	@ParameterizedTest
	@ValueSource(strings = { "revocation", "refusal", "wrapped refusal", "doubt", "extension" })
	void tokensAreDroppedAfter(String event) {
		open(redis(), true);
		List<CompletableFuture<LockLease>> callers = rush(3);
		HeldLease first = (HeldLease) ((ManagedLease) callers.get(0).join()).acquisition();
		FencingToken token = first.fencingToken();
		StaleFencingTokenException stale = new StaleFencingTokenException("coupon", token, token, "a test says so");
		switch (event) {
			case "revocation" -> assertThat(this.template.revoke(REQUEST.key(), token.owner(), "a test")).isTrue();
			case "refusal" -> first.failed(stale);
			case "wrapped refusal" -> first.failed(new IllegalStateException(stale));
			case "doubt" -> assertThat(first.isConfirmed()).isTrue();
			default -> first.extend(Duration.ofMinutes(20));
		}
		first.close();
		assertThat(callers.get(1).join().fencingToken().value()).isGreaterThan(token.value() + 2);
		callers.subList(1, 3).forEach((caller) -> caller.join().close());
		assertThat(this.requests).extracting(LockAttempt::tokens).containsExactly(1, 3, 2);
	}

	@Test
	void storeDoesNotConfirmAHolderThatHasPassedTheEntryOn() {
		open(redis(), true);
		List<CompletableFuture<LockLease>> callers = rush(2);
		callers.get(0).join().close();
		try (LockLease second = callers.get(1).join()) {
			assertThat(((ManagedLease) callers.get(0).join()).isConfirmed()).isFalse();
			assertThat(((ManagedLease) second).isConfirmed()).isTrue();
		}
	}

	@Test
	void rivalThatFindsTheEntryGoneGetsALargerTokenThanAllOfTheBatch() {
		open(redis(), true);
		String name = this.namespace + ":{coupon}";
		this.store.raiseToken(name, System.currentTimeMillis() * 1000 + TTL.toNanos()).toCompletableFuture().join();
		List<CompletableFuture<LockLease>> callers = rush(3);
		callers.get(0).join();
		RedisServer.shared().command("DEL", name);
		try (LockTemplate other = new LockTemplate(this.store, LongTtl.settings(this.namespace));
				LockLease rival = other.acquire(REQUEST)) {
			callers.get(0).join().close();
			callers.get(1).join().close();
			assertThat(callers.get(2).join().fencingToken().value()).isEqualTo(rival.fencingToken().value() - 1);
			assertThat(((ManagedLease) callers.get(2).join()).isConfirmed()).isFalse();
		}
	}

	/** Return callers that have all been waiting when the lock was handed over. */
	private List<CompletableFuture<LockLease>> rush(int size) {
		List<CompletableFuture<LockLease>> callers = new ArrayList<>();
		try (LockLease holder = this.template.acquireDetached(REQUEST)) {
			while (callers.size() < size) {
				callers.add(enter(REQUEST));
			}
		}
		return callers;
	}

	private CompletableFuture<LockLease> enter(LockRequest request) {
		CompletableFuture<LockLease> caller = CompletableFuture
			.supplyAsync(() -> this.template.acquireDetached(request), new SimpleAsyncTaskExecutor());
		this.waiting++;
		await().pollInterval(Duration.ofMillis(5)).until(() -> this.template.locks().size() == 1 + this.waiting);
		return caller;
	}

	private void open(LockBackend store, boolean batches) {
		this.store = store;
		LockBackend watched = (LockBackend) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { LockBackend.class }, (proxy, method, arguments) -> {
					if (method.getName().matches("acquire|handOver")) {
						this.requests.add((LockAttempt) arguments[arguments.length - 1]);
					}
					try {
						return (!batches && method.getName().equals("supportsTokenBatches")) ? false
								: method.invoke(store, arguments);
					}
					catch (InvocationTargetException ex) {
						throw ex.getCause();
					}
				});
		this.template = new LockTemplate(watched, new LockSettings(this.namespace, TTL, Duration.ZERO, TTL, OnLoss.FLAG,
				new HandOverLimits(true, 1000, TTL), OnUnavailable.FAIL, "test"));
		this.opened.add(this.template);
	}

	private LockBackend redis() {
		LettuceConnectionFactory connections = new LettuceConnectionFactory("127.0.0.1", RedisServer.shared().port());
		connections.start();
		RedisLockBackend backend = new RedisLockBackend(connections, Duration.ofDays(7), "shared");
		this.opened.add(connections::destroy);
		this.opened.add(backend);
		return backend;
	}

	private LockBackend jdbc(List<SqlDialect> dialects) {
		DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + this.namespace + ";DB_CLOSE_DELAY=60");
		new ResourceDatabasePopulator(new ClassPathResource("schema-lock-h2.sql", JdbcLockBackend.class))
			.execute(database);
		JdbcLockBackend backend = new JdbcLockBackend(database, new LockTables(null, "lock_", dialects),
				UnaryOperator.identity(), Duration.ofDays(7), LongTtl.VALUE);
		this.opened.add(backend);
		return backend;
	}

	private static SqlDialect withStatement(String acquire) {
		return new SqlDialect() {

			@Override
			public boolean supports(String product) {
				return true;
			}

			@Override
			public String text(SqlText text) {
				return (text == SqlText.ENTRY_ACQUIRE) ? acquire : LockTables.DEFAULT.in("H2", "").dialect().text(text);
			}

		};
	}

}
