package org.lockspring.laws;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactory;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.laws.ReactivePrograms.Backend;
import org.lockspring.r2dbc.FencedR2dbcTransactionManager;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.SuspendingSections;
import org.lockspring.transaction.internal.fence.TransactionFence;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;

import static org.awaitility.Awaitility.await;

/**
 * The application that runs {@link ReactivePrograms}, and the instances that compete with
 * it. No statement waits for a row.
 */
final class ReactiveApplication implements AutoCloseable {

	final ApplicationContext context;

	final ConnectionPool pool;

	final LockTemplate sender;

	final LockTemplate rival;

	final LockTemplate older;

	private final LockBackend store;

	private final DatabaseClient rivalClient;

	private final TransactionalOperator rivalTransaction;

	private final HikariDataSource jdbcPool;

	private final JdbcFencingGuard jdbcGuard;

	ReactiveApplication(ReactiveDatabase database, Backend backend, int connections) {
		this.pool = database.pool(connections, false);
		String name = (backend == Backend.DISABLED) ? "memory" : backend.name().toLowerCase(Locale.ROOT);
		List<Class<?>> configurations = switch (backend) {
			case JDBC -> ReceiverPrograms.JDBC;
			case REDIS -> List.of(DataRedisAutoConfiguration.class);
			default -> List.of();
		};
		this.context = database.start((beans) -> {
			beans.registerBean(ConnectionFactory.class, () -> this.pool);
			beans.register(Sections.class, SuspendingSections.class);
		}, configurations, "spring.data.redis.port=" + RedisServer.shared().port(), "lock.correctness.backend=" + name,
				"lock.efficiency.backend=" + name, "lock.intended.unused-token=*Sections#*",
				"lock.enabled=" + (backend != Backend.DISABLED));
		LockBackends backends = this.context.getBean(LockBackends.class);
		this.store = backends.correctness();
		ConnectionPool others = database.pool(2, false);
		R2dbcFencingGuard guard = new R2dbcFencingGuard(others, LockTables.DEFAULT, name, LongTtl.VALUE,
				Duration.ofDays(7));
		List<TransactionFence> fence = List
			.of(new TransactionFence(() -> List.of(guard), true, () -> true, new Reporter()));
		this.sender = new LockTemplate(this.store, LongTtl.settings("laws"));
		this.rival = new LockTemplate(backends, LongTtl.settings("laws"), fence);
		this.older = new LockTemplate(backends, LongTtl.settings("laws"), fence);
		this.rivalClient = DatabaseClient.create(others);
		this.rivalTransaction = TransactionalOperator.create(new FencedR2dbcTransactionManager(others, guard));
		this.jdbcPool = database.dataSourceWithoutWaiting();
		this.jdbcGuard = new JdbcFencingGuard(this.jdbcPool, name, LongTtl.VALUE, JdbcFencingGuard.DEFAULT_RETENTION);
	}

	ReactiveTransactionManager transactionManager() {
		return this.context.getBeanProvider(ReactiveTransactionManager.class)
			.getIfAvailable(() -> new R2dbcTransactionManager(this.pool));
	}

	/** Drop a lock from the store, without telling its holder. */
	void expire(String key) {
		Optional.ofNullable(this.store.find(new StoredNames("laws").of(key)))
			.ifPresent((lock) -> this.store.delete(lock).toCompletableFuture().join());
	}

	/** Run statements in a fenced transaction of another instance. */
	void write(LockLease lease, List<String> statements) {
		CurrentLock.with(lease,
				() -> this.rivalTransaction
					.transactional(Flux.fromIterable(statements).concatMap((sql) -> this.rivalClient.sql(sql).then()))
					.blockLast());
	}

	void writeWithJdbc(LockLease lease, boolean checksInnerCommits, List<String> statements) {
		JdbcTemplate jdbc = new JdbcTemplate(this.jdbcPool);
		new TransactionTemplate(new JdbcTransactionManager(this.jdbcPool)).executeWithoutResult((status) -> {
			this.jdbcGuard.claim(lease.name(), lease.fencingToken());
			statements.forEach(jdbc::execute);
			if (checksInnerCommits) {
				this.jdbcGuard.checkCommits(lease.name(), lease.fencingToken());
			}
		});
	}

	/**
	 * Wait until all locks and connections are released, which follows a cancellation
	 * asynchronously.
	 */
	void awaitIdle() {
		await().pollInSameThread()
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(1))
			.until(() -> this.pool.getMetrics().orElseThrow().acquiredSize() == 0
					&& this.context.getBean(LockTemplate.class).locks().isEmpty());
	}

	@Override
	public void close() {
		List.of(this.sender, this.rival, this.older).forEach(LockTemplate::close);
		this.jdbcGuard.close();
		this.jdbcPool.close();
	}

	static class Sections {

		@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS)
		public Mono<Void> correctness(String key, Mono<Void> steps) {
			return steps;
		}

		@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS)
		public Flux<String> correctnessMany(String key, Mono<Void> steps) {
			return Flux.just(key).concatWith(steps.thenReturn(key));
		}

		@DistributedLock(key = "#{#key}")
		public Mono<Void> efficiency(String key, Mono<Void> steps) {
			return steps;
		}

		@DistributedLock(key = "#{#key}")
		public Flux<String> efficiencyMany(String key, Mono<Void> steps) {
			return Flux.just(key).concatWith(steps.thenReturn(key));
		}

	}

}
