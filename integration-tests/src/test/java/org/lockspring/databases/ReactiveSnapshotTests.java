package org.lockspring.databases;

import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import io.r2dbc.postgresql.api.PostgresqlConnection;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Wrapped;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.r2dbc.FencedR2dbcTransactionManager;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.lockspring.databases.ReactiveInstance.PATIENCE;

/** An EFFICIENCY lock begins inside an R2DBC transaction that may have a snapshot. */
@Tag("slow")
class ReactiveSnapshotTests {

	private static final String READ = "SELECT balance FROM account WHERE id = 1";

	private static final String READ_OTHER = "SELECT balance FROM account WHERE id = 2";

	private static final String ADD = "UPDATE account SET balance = balance + 1 WHERE id = 1";

	private static final String ADD_OTHER = "UPDATE account SET balance = balance + 1 WHERE id = 2";

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL, "postgresql", "", Isolation.REPEATABLE_READ);
		}

		@ParameterizedTest
		@ValueSource(strings = { ADD_OTHER, READ_OTHER + " FOR UPDATE" })
		void anyStatementTakesTheSnapshot(String first) {
			assertRefused(transaction(run(first).then(locked(run(READ)))));
		}

		@Test
		void claimOfAnOuterLockTakesTheSnapshot() {
			assertRefused(this.instance.methods.snapshot(List.of(newKey()), locked(run(READ))));
		}

		@Test
		void levelMayBeSetWithSql() {
			assertRefused(this.instance.methods.unlocked(
					run("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ").then(run(READ)).then(locked(run(READ)))));
		}

		@Test
		void defaultLevelHasNoSnapshot() {
			assertThat(this.instance.methods.unlocked(run(READ).then(rival()).then(locked(balance()))).block(PATIENCE))
				.isOne();
		}

		@Test
		void connectionWithoutAPoolIsWatchedOnlyAtRepeatableRead() {
			ConnectionFactory driver = this.instance.pool.unwrap();
			DatabaseClient client = DatabaseClient.create(driver);
			ReactiveTransactionManager manager = new FencedR2dbcTransactionManager(driver,
					this.instance.get(R2dbcFencingGuard.class));
			Mono<Void> read = client.sql(READ).then();
			assertRefused(transaction(manager, Isolation.REPEATABLE_READ, read.then(locked(read))));
			Mono<Object> unwrapped = client.inConnection((held) -> Mono.just(((Wrapped<?>) held).unwrap()));
			assertThat(transaction(manager, Isolation.DEFAULT, unwrapped).block(PATIENCE))
				.isInstanceOf(PostgresqlConnection.class);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDb {

		MySql() {
			super(Engine.MYSQL, "mysql", "?sslMode=DISABLED");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends InnoDb {

		MariaDb() {
			super(Engine.MARIADB, "mariadb", "");
		}

	}

	abstract static class InnoDb extends Contract {

		InnoDb(Engine engine, String platform, String options) {
			super(engine, platform, options, Isolation.DEFAULT);
		}

		@Test
		void callerThatHasOnlyWrittenHasNoSnapshot() {
			Mono<Void> writes = run(ADD_OTHER).then(batch(ADD_OTHER)).then(run(READ_OTHER + " FOR UPDATE"));
			assertThat(transaction(writes.then(rival()).then(locked(balance()))).block(PATIENCE)).isOne();
		}

		@Test
		void claimOfAnOuterLockTakesNoSnapshot() {
			assertThat(
					this.instance.methods.correct(List.of(newKey()), rival().then(locked(balance()))).block(PATIENCE))
				.isOne();
		}

		@Test
		void levelOfTheSessionCountsAlthoughTheDriverMayNotKnowIt() {
			try (ReactiveInstance other = application((driver) -> new DelegatingConnectionFactory(driver) {

				@Override
				public Mono<? extends Connection> create() {
					return super.create()
						.delayUntil((connection) -> Flux
							.from(connection.createStatement("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
								.execute())
							.concatMap(Result::getRowsUpdated));
				}

			})) {
				Mono<Integer> read = other.client.sql(READ).mapValue(Integer.class).one();
				assertThat(other.methods
					.unlocked(read.then(rival()).then(other.methods.efficient(List.of(newKey()), read)))
					.block(PATIENCE)).isOne();
			}
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private final String platform;

		private final String options;

		/** What a transaction must ask for to get REPEATABLE READ. */
		private final Isolation repeatable;

		ReactiveInstance instance;

		Contract(Engine engine, String platform, String options, Isolation repeatable) {
			super(engine);
			this.platform = platform;
			this.options = options;
			this.repeatable = repeatable;
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return SqlServers.withTables(super.createDatabase(), this.platform, "fence");
		}

		@BeforeAll
		void startInstance() {
			this.instance = closeAtTheEnd(application());
		}

		@Test
		void queryOfAnOlderSnapshotIsRefused() {
			assertRefused(transaction(run(READ).then(rival()).then(locked(this.instance.deposit()))));
			assertThat(this.observer.queryForObject(READ, Integer.class)).isOne();
		}

		@Test
		void batchesAndSubqueriesCount() {
			assertRefused(transaction(batch(READ).then(locked(run(READ)))));
			assertRefused(transaction(run(READ).then(locked(batch(READ)))));
			assertRefused(transaction(
					run(READ).then(locked(run("SELECT (" + READ + ") FROM account WHERE id = 2 FOR UPDATE")))));
		}

		@Test
		void atomicUpdatesAndLockingQueriesWork() {
			transaction(run(READ).then(locked(run(ADD).then(run(READ + " FOR UPDATE")).then(batch(ADD)))))
				.block(PATIENCE);
			assertThat(this.observer.queryForObject(READ, Integer.class)).isEqualTo(2);
		}

		@ParameterizedTest
		@EnumSource(names = { "READ_COMMITTED", "SERIALIZABLE" })
		void otherLevelsWork(Isolation level) {
			transaction(this.instance.get(ReactiveTransactionManager.class), level,
					run(READ).then(locked(this.instance.deposit())))
				.block(PATIENCE);
			// The connection returns to its own level
			assertRefused(transaction(run(READ).then(locked(run(READ)))));
		}

		@Test
		void lockMayPrecedeTheSnapshotAndBeEnteredAgain() {
			List<String> key = List.of(newKey());
			Supplier<Mono<Void>> call = () -> this.instance.methods.efficient(key, this.instance.deposit());
			transaction(call.get().then(call.get())).block(PATIENCE);
			assertThat(this.observer.queryForObject(READ, Integer.class)).isEqualTo(2);
		}

		@Test
		void callerMayReadAgainAfterTheLockedCall() {
			transaction(run(READ).then(locked(run(ADD))).then(run(READ_OTHER))).block(PATIENCE);
		}

		@Test
		void innerTransactionHasItsOwnSnapshot() {
			assertThat(transaction(run(READ).then(rival()).then(locked(this.instance.methods.inner(balance()))))
				.block(PATIENCE)).isOne();
		}

		@Test
		void permitsProtectNoData() {
			transaction(run(READ).then(this.instance.get(ReactiveLockTemplate.class)
				.execute(LockRequest.of(newKey()).withPermits(2), (lease) -> run(READ)))).block(PATIENCE);
		}

		@Test
		void oldSnapshotCanBeIntended() {
			try (ReactiveInstance other = application("lock.intended.old-snapshot=*Methods.unlocked")) {
				Mono<Void> read = other.client.sql(READ).then();
				Mono<Void> level = (this.repeatable == Isolation.DEFAULT) ? Mono.empty()
						: other.client.sql("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ").then();
				other.methods.unlocked(level.then(read).then(other.methods.efficient(List.of(newKey()), read)))
					.block(PATIENCE);
			}
		}

		ReactiveInstance application(String... properties) {
			return new ReactiveInstance(this.database, this.options, List.of(), properties);
		}

		ReactiveInstance application(UnaryOperator<ConnectionFactory> wrapper) {
			return new ReactiveInstance(this.database, this.options, wrapper, List.of());
		}

		void assertRefused(Mono<?> call) {
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> call.block(PATIENCE))
				.withMessageContainingAll("snapshot", "Methods#efficient", "READ_COMMITTED");
		}

		<T> Mono<T> transaction(Mono<T> work) {
			return transaction(this.instance.get(ReactiveTransactionManager.class), this.repeatable, work);
		}

		<T> Mono<T> transaction(ReactiveTransactionManager manager, Isolation level, Mono<T> work) {
			DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
			definition.setIsolationLevel(level.value());
			return TransactionalOperator.create(manager, definition).transactional(work);
		}

		<T> Mono<T> locked(Mono<T> work) {
			return this.instance.methods.efficient(List.of(newKey()), work);
		}

		/** Commit a deposit, as the last holder of the lock would. */
		Mono<Void> rival() {
			return Mono.fromRunnable(() -> this.observer.update(ADD)).subscribeOn(Schedulers.boundedElastic()).then();
		}

		Mono<Integer> balance() {
			return this.instance.client.sql(READ).mapValue(Integer.class).one();
		}

		Mono<Void> run(String sql) {
			return this.instance.client.sql(sql).then();
		}

		Mono<Void> batch(String sql) {
			return this.instance.client
				.inConnection((connection) -> Flux.from(connection.createBatch().add(sql).execute())
					.concatMap(Result::getRowsUpdated)
					.then());
		}

	}

}
