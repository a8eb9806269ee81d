package org.lockspring.databases;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcTimeoutException;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.lockspring.databases.ReactiveInstance.PATIENCE;

/** An inner R2DBC transaction loses no acknowledged commit if the outer one fails. */
@Tag("slow")
class ReactiveSecondCommitTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL, "postgresql", "", "pg_backend_pid()");
		}

		@Override
		void disconnect(long session) {
			this.observer.queryForList("SELECT pg_terminate_backend(?::int, 20000)", session);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL, "mysql", "?sslMode=DISABLED", "CONNECTION_ID()");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB, "mariadb", "", "CONNECTION_ID()");
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private final String platform;

		private final String options;

		private final String sessionId;

		private final Map<String, Mono<?>> preceding = new ConcurrentHashMap<>();

		private ReactiveInstance instance;

		Contract(Engine engine, String platform, String options, String sessionId) {
			super(engine);
			this.platform = platform;
			this.options = options;
			this.sessionId = sessionId;
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return SqlServers.withTables(super.createDatabase(), this.platform, "fence");
		}

		@BeforeAll
		void startInstance() {
			this.instance = closeAtTheEnd(
					new ReactiveInstance(this.database, this.options, this::intercept, List.of()));
		}

		/** Run a step before the next call of a method that ends a transaction. */
		private void before(String method, Mono<?> step) {
			this.preceding.put(method, step);
		}

		private ConnectionFactory intercept(ConnectionFactory driver) {
			MethodInterceptor ends = (call) -> {
				String method = call.getMethod().getName();
				return method.matches("(commit|rollback)Transaction")
						? Mono.defer(() -> Objects.requireNonNullElse(this.preceding.remove(method), Mono.empty()))
							.then(Mono.from((Publisher<?>) call.proceed()))
						: call.proceed();
			};
			return proxy(ConnectionFactory.class, driver,
					(call) -> call.getMethod().getName().equals("create")
							? Mono.from(driver.create()).map((created) -> proxy(Connection.class, created, ends))
							: call.proceed());
		}

		private static <T> T proxy(Class<T> type, T target, MethodInterceptor interceptor) {
			ProxyFactory factory = new ProxyFactory(type, interceptor);
			factory.setTarget(target);
			return type.cast(factory.getProxy());
		}

		@ParameterizedTest
		@ValueSource(strings = { "error", "disconnection", "disconnection and error" })
		void innerCommitIsSeenAfterTheOuterTransactionHasFailed(String failure) {
			String key = newKey();
			Pause holder = new Pause();
			Pause snapshot = new Pause();
			CompletableFuture<Void> first = outer(key, holder.await()
				.then(this.instance.methods.inner(this.instance.deposit()))
				.then(failure.contains("disconnection") ? session().flatMap(this::kill) : Mono.empty())
				.then(failure.contains("error") ? Mono.error(new IllegalStateException(failure)) : Mono.empty()));
			holder.assertReached();
			DefaultTransactionDefinition repeatable = new DefaultTransactionDefinition();
			repeatable.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
			CompletableFuture<Integer> next = TransactionalOperator
				.create(this.instance.get(ReactiveTransactionManager.class), repeatable)
				.transactional(read().then(snapshot.await()).then(this.instance.methods.facade(List.of(key), read())))
				.toFuture();
			snapshot.assertReached();
			holder.end();
			assertThat(first).failsWithin(PATIENCE);
			assertThat(balance()).isOne();
			snapshot.end();
			assertThatException().isThrownBy(() -> Mono.fromFuture(next).block(PATIENCE))
				.isInstanceOf(TransactionConflict.class);
		}

		@Test
		void failedRollbackCommitsNothingOfTheOuterTransaction() {
			assumeThat(this.engine).as("The pool commits such a transaction, also without a lock")
				.isNotEqualTo(Engine.POSTGRESQL);
			String key = newKey();
			Pause holder = new Pause();
			CompletableFuture<Void> call = outer(key,
					this.instance.methods.inner(this.instance.deposit())
						.then(this.instance.client.sql("UPDATE account SET balance = 10 WHERE id = 1").then())
						.then(holder.await())
						.then(Mono.error(new IllegalStateException("The holder rolls back"))));
			holder.assertReached();
			// Otherwise, a second connection would wait for the open transaction
			expire(key);
			before("rollbackTransaction", Mono.error(new R2dbcTimeoutException("The rollback is not sent")));
			holder.end();
			assertThat(call).failsWithin(PATIENCE);
			assertThat(balance()).isOne();
		}

		@Test
		void commitThatASuccessorMayOverwriteIsNotAcknowledged() throws SQLException {
			Borrower borrower = new Borrower();
			disconnect(borrower.lender.join());
			expire(borrower.key);
			try (java.sql.Connection connection = this.database.getConnection()) {
				connection.setAutoCommit(false);
				JdbcTemplate successor = on(connection);
				successor.update("UPDATE lock_fence SET token = token * 2 WHERE resource = ?",
						new StoredNames("app").of(borrower.key));
				int read = successor.queryForObject("SELECT balance FROM account WHERE id = 1", Integer.class);
				borrower.commit.end();
				Callers.soon().until(() -> balance() == 1);
				successor.update("UPDATE account SET balance = ? WHERE id = 1", read + 10);
				connection.commit();
			}
			// The loss of the lock may cancel the chain before the error arrives
			assertThatException().isThrownBy(borrower::awaitInnerResult)
				.isInstanceOfAny(LockOutcomeUnknownException.class, CancellationException.class);
			assertThat(borrower.status).succeedsWithin(PATIENCE).isEqualTo(TransactionSynchronization.STATUS_UNKNOWN);
			assertThatExceptionOfType(LockOutcomeUnknownException.class)
				.isThrownBy(() -> Mono.fromFuture(borrower.call).block(PATIENCE));
		}

		@ParameterizedTest(name = "the lender lasts: {0}")
		@ValueSource(booleans = { false, true })
		void commitIsAcknowledgedWhileEitherItsLenderOrItsLockLasts(boolean lenderLasts) {
			Borrower borrower = new Borrower();
			if (lenderLasts) {
				expire(borrower.key);
			}
			else {
				disconnect(borrower.lender.join());
			}
			borrower.commit.end();
			borrower.awaitInnerResult();
			assertThat(balance()).isOne();
			Callers.soon().until(borrower.call::isDone);
		}

		/** Run work in a transaction under a lock whose token is already committed. */
		private CompletableFuture<Void> outer(String key, Mono<Void> work) {
			return this.instance.methods.facade(List.of(key), this.instance.methods.unlocked(work)).toFuture();
		}

		private Mono<Long> session() {
			return this.instance.client.sql("SELECT " + this.sessionId)
				.map((row) -> row.get(0, Number.class).longValue())
				.one();
		}

		private Mono<Void> kill(long session) {
			return Mono.<Void>fromRunnable(() -> disconnect(session)).subscribeOn(Schedulers.boundedElastic());
		}

		private Mono<Integer> read() {
			return this.instance.client.sql("SELECT balance FROM account WHERE id = 1").mapValue(Integer.class).one();
		}

		private int balance() {
			return this.observer.queryForObject("SELECT balance FROM account WHERE id = 1", Integer.class);
		}

		private void expire(String key) {
			HeldLocks stored = new HeldLocks(this.instance.get(LockBackends.class),
					this.instance.get(LockSettings.class));
			assertThat(stored.release(key, stored.find(key).orElseThrow().owner())).isTrue();
		}

		/** An inner transaction that has passed its last check, and stalls. */
		private final class Borrower {

			final String key = newKey();

			final Pause commit = new Pause();

			final CompletableFuture<Long> lender = new CompletableFuture<>();

			final CompletableFuture<Integer> status = new CompletableFuture<>();

			final CompletableFuture<Void> call;

			private final CompletableFuture<Void> inner = new CompletableFuture<>();

			Borrower() {
				ReactiveInstance application = Contract.this.instance;
				Mono<Void> work = TransactionSynchronizationManager.forCurrentTransaction()
					.doOnNext((current) -> current.registerSynchronization(recordingStatus()))
					.then(application.deposit())
					.doOnSuccess((done) -> before("commitTransaction", this.commit.await()));
				this.call = outer(this.key,
						session().doOnNext(this.lender::complete)
							.then(application.methods.inner(work))
							.doOnSuccess(this.inner::complete)
							.doOnError(this.inner::completeExceptionally)
							.doOnCancel(() -> this.inner.cancel(false)));
				this.commit.assertReached();
			}

			private TransactionSynchronization recordingStatus() {
				return new TransactionSynchronization() {

					@Override
					public Mono<Void> afterCompletion(int completion) {
						return Mono.fromRunnable(() -> Borrower.this.status.complete(completion));
					}

				};
			}

			void awaitInnerResult() {
				Mono.fromFuture(this.inner).block(PATIENCE);
			}

		}

	}

	/** A point at which a chain waits for the test. */
	private static final class Pause {

		private final CompletableFuture<Void> reached = new CompletableFuture<>();

		private final CompletableFuture<Void> ended = new CompletableFuture<>();

		Mono<Void> await() {
			return Mono.fromFuture(this.ended).doOnSubscribe((subscription) -> this.reached.complete(null));
		}

		void assertReached() {
			assertThat(this.reached).succeedsWithin(PATIENCE);
		}

		void end() {
			this.ended.complete(null);
		}

	}

}
