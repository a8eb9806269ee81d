package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Wrapped;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.connection.ConnectionFactoryUtils;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.lockspring.databases.ReactiveInstance.PATIENCE;

/** A reactive transaction that is the entire critical section, and claims only once. */
@Tag("slow")
@UsesServer("postgresql")
class SoleReactiveTransactionTests extends DatabaseFixture {

	private static final String SHORT_CLAIM = "lock.fencing.claim-timeout=1s";

	private ReactiveInstance instance;

	private String key;

	SoleReactiveTransactionTests() {
		super(Engine.POSTGRESQL);
	}

	@Override
	DriverManagerDataSource createDatabase() {
		return SqlServers.withTables(super.createDatabase(), "postgresql", "fence");
	}

	/** Start an application whose method has had its first call. */
	private void run(String options, List<Class<?>> beans, String... properties) {
		this.instance = new ReactiveInstance(this.database, options, beans, properties);
		this.key = newKey();
		// A first connection may take longer than a short claim timeout
		this.instance.client.sql("SELECT 1").then().block(PATIENCE);
		assertThat(claimsAhead()).as("the first call claims before its transaction").isTrue();
	}

	private void runWithOneClaim(String options, String... properties) {
		run(options, List.of(), properties);
		assertThat(claimsAhead()).isFalse();
	}

	@AfterEach
	void stop() {
		try {
			awaitFreeConnections();
		}
		finally {
			this.instance.close();
		}
	}

	private void awaitFreeConnections() {
		Callers.soon().until(() -> this.instance.pool.getMetrics().orElseThrow().acquiredSize() == 0);
	}

	private <T> Mono<T> locked(Mono<T> work) {
		return this.instance.methods.correct(List.of(this.key), work);
	}

	private boolean claimsAhead() {
		return claimsAhead(UnaryOperator.identity());
	}

	/** Return whether the token is committed when the method runs. */
	private boolean claimsAhead(UnaryOperator<Mono<Boolean>> caller) {
		return caller
			.apply(locked(ReactiveLockTemplate.currentLease()
				.publishOn(Schedulers.boundedElastic())
				.map((lease) -> !this.observer.queryForList("SELECT 1 FROM lock_fence WHERE resource = ? AND token = ?",
						lease.name(), lease.fencingToken().value())
					.isEmpty())))
			.block(PATIENCE);
	}

	private String name() {
		return new StoredNames("app").of(this.key);
	}

	private void overtake() {
		this.observer.update("UPDATE lock_fence SET token = token * 2 WHERE resource = ?", name());
	}

	private int balance() {
		return this.observer.queryForObject("SELECT balance FROM account WHERE id = 1", Integer.class);
	}

	private Connection openTransaction(String sql) throws SQLException {
		Connection connection = this.database.getConnection();
		connection.setAutoCommit(false);
		on(connection).execute(sql);
		return connection;
	}

	private Connection olderHolder() throws SQLException {
		return openTransaction("UPDATE lock_fence SET owner = owner WHERE resource = '" + name() + "'");
	}

	private void assertTimesOut() {
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> locked(this.instance.deposit()).block(PATIENCE))
			.withMessageContaining("cannot claim '" + name() + "'")
			.matches(LockUnavailableException::isRetryable);
	}

	@Test
	void methodReadsTheCommitOfTheHolderThatItHasWaitedFor() throws SQLException {
		runWithOneClaim("");
		try (Connection older = olderHolder()) {
			on(older).update("UPDATE account SET balance = 10");
			CompletableFuture<Void> call = locked(this.instance.deposit()).timeout(PATIENCE).toFuture();
			Callers.soon().until(() -> waitingSessions() == 1);
			older.commit();
			call.join();
		}
		assertThat(balance()).isEqualTo(11);
	}

	@ParameterizedTest
	@ValueSource(strings = { "0", "10min" })
	void blockedClaimTimesOutAndReturnsItsConnection(String lockTimeout) throws SQLException {
		runWithOneClaim("?options=lock_timeout=" + lockTimeout, SHORT_CLAIM);
		try (Connection older = olderHolder()) {
			assertTimesOut();
			awaitFreeConnections();
			older.rollback();
		}
		assertThat(balance()).isZero();
	}

	@Test
	void shorterLockTimeoutOfTheApplicationEndsTheWait() throws SQLException {
		runWithOneClaim("?options=lock_timeout=50ms", "lock.fencing.claim-timeout=10m");
		try (Connection older = olderHolder()) {
			assertTimesOut();
			older.rollback();
		}
	}

	@Test
	void waitForTheTableTimesOutToo() throws SQLException {
		runWithOneClaim("", SHORT_CLAIM);
		try (Connection migration = openTransaction("LOCK TABLE lock_fence")) {
			assertTimesOut();
			migration.rollback();
		}
		locked(this.instance.deposit()).block(PATIENCE);
		assertThat(balance()).isOne();
	}

	@Test
	void databaseWithoutAConnectionMakesTheLockUnavailable() {
		runWithOneClaim("");
		this.instance.pool.dispose();
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> locked(this.instance.deposit()).block(PATIENCE))
			.matches(LockUnavailableException::isRetryable);
	}

	@ParameterizedTest
	@ValueSource(strings = { "0", "7s", "10min" })
	void methodKeepsItsLockTimeout(String lockTimeout) {
		runWithOneClaim("?options=lock_timeout=" + lockTimeout);
		assertThat(locked(this.instance.client.sql("SHOW lock_timeout").mapValue(String.class).one()).block(PATIENCE))
			.isEqualTo(lockTimeout);
	}

	@Test
	void refusalOfTheRightfulHolderIsExplained() {
		runWithOneClaim("");
		overtake();
		assertThatExceptionOfType(FencingTokenRegressionException.class)
			.isThrownBy(() -> locked(this.instance.deposit()).block(PATIENCE))
			.withMessageContaining("lost its counter");
		assertThat(balance()).isZero();
	}

	@ParameterizedTest
	@ValueSource(strings = { "COMMIT AND CHAIN", "ROLLBACK AND CHAIN", "SELECT 1; END; BEGIN",
			"/* /* */ SELECT */ COMMIT AND CHAIN", "commit", "rollback", "auto-commit", "batch", "unwrap" })
	void claimIsRepeatedIfTheMethodEndsItsTransaction(String way) {
		runWithOneClaim("");
		Mono<Void> work = ConnectionFactoryUtils.getConnection(this.instance.pool)
			.flatMap((connection) -> restart(connection, way))
			.publishOn(Schedulers.boundedElastic())
			.doOnSuccess((done) -> overtake())
			.then(this.instance.deposit());
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> locked(work).block(PATIENCE));
		assertThat(balance()).isZero();
		this.key = newKey();
		assertThat(claimsAhead()).isTrue();
	}

	private static Mono<Void> restart(io.r2dbc.spi.Connection connection, String way) {
		return switch (way) {
			case "commit" -> Flux.concat(connection.commitTransaction(), connection.beginTransaction()).then();
			case "rollback" -> Flux.concat(connection.rollbackTransaction(), connection.beginTransaction()).then();
			case "auto-commit" -> Flux.concat(connection.setAutoCommit(true), connection.setAutoCommit(false)).then();
			case "batch" -> Flux.from(connection.createBatch().add("COMMIT AND CHAIN").execute())
				.concatMap(Result::getRowsUpdated)
				.then();
			// As without a lock, one step leads to the driver's connection
			case "unwrap" -> restart((PostgresqlConnection) ((Wrapped<?>) connection).unwrap(), "commit");
			default -> Flux.from(connection.createStatement(way).execute()).concatMap(Result::getRowsUpdated).then();
		};
	}

	@Test
	void caughtErrorPreventsTheCommit() {
		runWithOneClaim("");
		Mono<Void> work = this.instance.deposit()
			.then(this.instance.client.sql("SELECT 1 / 0").then().onErrorComplete());
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> locked(work).block(PATIENCE));
		assertThat(balance()).isZero();
	}

	@Test
	void innerTransactionFailsOnlyOnceIfAnErrorUndoesTheOnlyClaim() {
		runWithOneClaim("");
		Mono<Void> call = locked(ConnectionFactoryUtils.getConnection(this.instance.pool)
			.flatMap((outer) -> this.instance.methods
				.inner(this.instance.deposit().then(restart(outer, "SELECT 1 / 0").onErrorComplete()))));
		assertThatException().isThrownBy(() -> call.block(PATIENCE)).isInstanceOf(TransactionConflict.class);
		assertThat(balance()).isZero();
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> call.block(PATIENCE));
		assertThat(balance()).isOne();
	}

	@Test
	void methodThatJoinsAnUnfencedTransactionClaimsAhead() {
		runWithOneClaim("");
		assertThat(claimsAhead(
				TransactionalOperator.create(new R2dbcTransactionManager(this.instance.pool))::transactional))
			.isTrue();
	}

	@Test
	void methodWithASnapshotByDefaultClaimsAhead() {
		run("?options=default_transaction_isolation=serializable", List.of());
		assertThat(claimsAhead()).isTrue();
	}

	@Test
	void methodClaimsAheadIfTheCounterMayNeedHealing() {
		run("", List.of(), "lock.fencing.heal=true");
		assertThat(claimsAhead()).isTrue();
	}

	@Test
	void methodWithAdviceBeforeItsTransactionClaimsAhead() {
		run("", List.of(Advice.class));
		assertThat(claimsAhead()).isTrue();
	}

	@Aspect
	@EnableAspectJAutoProxy
	@Order(Ordered.LOWEST_PRECEDENCE - 1)
	static class Advice {

		@Around("execution(* org.lockspring.databases.ReactiveInstance.Methods.correct(..))")
		public Object mayRead(ProceedingJoinPoint call) throws Throwable {
			return call.proceed();
		}

	}

}
