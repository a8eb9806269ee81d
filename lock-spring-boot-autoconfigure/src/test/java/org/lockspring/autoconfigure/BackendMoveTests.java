package org.lockspring.autoconfigure;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.internal.check.BackendMoveCheck;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.jdbc.internal.lock.LockTraces;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.mockito.ArgumentMatchers.anyString;
import static org.mockito.BDDMockito.willAnswer;
import static org.mockito.Mockito.spy;

/** Locks that move to another store because the class path has changed. */
@Tag("extended")
@UsesServer({ "h2", "redis" })
class BackendMoveTests {

	private DataSource database = new DriverManagerDataSource(
			"jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");

	private final ApplicationContextRunner withDatabase = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class,
				LockAutoConfiguration.class, LockFencingAutoConfiguration.class, LocalLockAutoConfiguration.class))
		.withBean(DataSource.class, () -> this.database)
		.withPropertyValues("lock.tables.initialize=always", "lock.namespace=" + UUID.randomUUID());

	private final ApplicationContextRunner withRedis = this.withDatabase
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
		.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port());

	private static void lock(ApplicationContextRunner runner, LockMode mode) {
		runner.run((context) -> context.getBean(LockTemplate.class)
			.execute(LockRequest.of("k").withMode(mode), (lease) -> null));
	}

	private static List<String> reports(ApplicationContextRunner runner, String... properties) {
		List<String> reports = new ArrayList<>();
		runner.withPropertyValues(properties)
			.withPropertyValues("lock.on-mistake=warn")
			.run((context) -> reports.addAll(afterSearch(context)));
		return reports;
	}

	private static List<String> afterSearch(AssertableApplicationContext context) {
		context.getBeanProvider(BackendMoveCheck.class).ifAvailable((check) -> check.running().join());
		return ReportedMistakes.of(context);
	}

	@Test
	void addingRedisStopsTheStart() {
		lock(this.withDatabase, LockMode.EFFICIENCY);
		this.withRedis.withPropertyValues("lock.on-mistake=warn").run((context) -> {
			assertThat(afterSearch(context)).singleElement()
				.asString()
				.contains("now in 'redis'", "had them in 'jdbc'",
						"set lock.efficiency.backend=jdbc and lock.correctness.backend=jdbc",
						"set lock.efficiency.backend=redis and lock.correctness.backend=redis");
			assertThat(context.getBean(LockBackends.class).efficiency().name()).isEqualTo("redis");
		});
		this.withRedis
			.run((context) -> assertThat(context).getFailure().isInstanceOf(InvalidLockDefinitionException.class));
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis", "jdbc" })
	@Tag("slow")
	@UsesServer("mongodb")
	void addingAStoreBesideMongoDbIsReported(String added) {
		MongoDatabaseFactory mongo = MongoServer.shared().newDatabase();
		ApplicationContextRunner before = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
			.withBean(MongoDatabaseFactory.class, () -> MongoServer.shared().connect(mongo))
			.withPropertyValues("lock.namespace=shop.eu", "lock.mongodb.timeout=1m");
		ApplicationContextRunner after = added.equals("jdbc") ? before.withBean(DataSource.class, () -> this.database)
				: before.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
					.withClassLoader(new FilteredClassLoader("org.springframework.jdbc"))
					.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port());
		lock(before.withPropertyValues("lock.namespace=shop-eu"), LockMode.EFFICIENCY);
		assertThat(reports(after)).isEmpty();
		lock(before, LockMode.EFFICIENCY);
		assertThat(reports(before)).isEmpty();
		assertThat(reports(after)).singleElement()
			.asString()
			.contains("now in '" + added + "'", "had them in 'mongodb'", "set lock.efficiency.backend=mongodb");
		after.run((context) -> assertThat(context).getFailure().hasMessageContaining("had them in 'mongodb'"));
		assertThat(reports(after, "lock.efficiency.backend=mongodb")).isEmpty();
	}

	@Test
	void removingRedisIsReportedForCorrectness() {
		lock(this.withRedis, LockMode.CORRECTNESS);
		assertThat(reports(this.withDatabase)).singleElement()
			.asString()
			.startsWith("lock.correctness.backend: ")
			.contains("now in 'jdbc'", "had them in 'redis'", "DELETE FROM lock_fence WHERE namespace = 'redis'");
	}

	@Test
	void losingThePropertyOfTransactionLocksIsReported() {
		lock(this.withRedis.withPropertyValues("lock.correctness.backend=transaction"), LockMode.CORRECTNESS);
		assertThat(reports(this.withRedis, "lock.correctness.backend=transaction")).isEmpty();
		assertThat(reports(this.withRedis)).singleElement()
			.asString()
			.contains("set lock.correctness.backend=transaction");
	}

	@Test
	void onlyModesWithoutAPropertyAreReported() {
		lock(this.withDatabase, LockMode.EFFICIENCY);
		assertThat(reports(this.withRedis, "lock.correctness.backend=redis")).singleElement()
			.asString()
			.startsWith("lock.efficiency.backend: ");
	}

	@Test
	void deliberateChoiceIsNotReported() {
		lock(this.withDatabase, LockMode.CORRECTNESS);
		assertThat(reports(this.withRedis, "lock.efficiency.backend=redis", "lock.correctness.backend=redis"))
			.isEmpty();
		assertThat(reports(this.withRedis, "lock.enabled=false")).isEmpty();
		assertThat(reports(this.withDatabase.withBean(MemoryLockBackend.class))).isEmpty();
	}

	@Test
	void tokensOfATestInMemoryStopNeitherTheStartNorACall() {
		ApplicationContextRunner test = this.withRedis.withPropertyValues("lock.efficiency.backend=memory",
				"lock.correctness.backend=memory");
		lock(test, LockMode.CORRECTNESS);
		assertThat(new JdbcTemplate(this.database).queryForList("SELECT namespace FROM lock_fence", String.class))
			.contains("memory");
		lock(this.withRedis, LockMode.CORRECTNESS);
		lock(test, LockMode.CORRECTNESS);
	}

	@Test
	void locksThatStayAreNotReported() {
		lock(this.withRedis, LockMode.CORRECTNESS);
		assertThat(reports(this.withRedis)).isEmpty();
		lock(this.withDatabase.withPropertyValues("lock.namespace=other"), LockMode.CORRECTNESS);
		assertThat(reports(this.withDatabase, "lock.namespace=other")).isEmpty();
		assertThat(reports(this.withRedis)).isEmpty();
	}

	@Test
	void databaseThatIsDownDoesNotStopTheApplication() {
		this.database = new DelegatingDataSource(this.database) {

			@Override
			public Connection getConnection() throws SQLException {
				throw new SQLException("Down");
			}

		};
		lock(this.withRedis.withPropertyValues("lock.tables.initialize=never"), LockMode.EFFICIENCY);
	}

	@Test
	void firstLockWaitsForASlowDatabase() {
		lock(this.withDatabase, LockMode.EFFICIENCY);
		CompletableFuture<Void> started = new CompletableFuture<>();
		this.database = new DelegatingDataSource(this.database) {

			@Override
			public Connection getConnection() throws SQLException {
				started.join();
				return super.getConnection();
			}

		};
		this.withRedis.withPropertyValues("lock.tables.initialize=never").run((context) -> {
			FutureTask<Void> first = new FutureTask<>(() -> assertLocksAreRefused(context), null);
			Thread caller = new Thread(first);
			caller.start();
			await().until(() -> first.isDone() || caller.getState() == Thread.State.TIMED_WAITING);
			started.complete(null);
			first.get();
		});
	}

	@Test
	void firstLockAsksADatabaseThatWasDownAtTheStart() {
		lock(this.withDatabase, LockMode.EFFICIENCY);
		AtomicBoolean down = new AtomicBoolean(true);
		this.database = new DelegatingDataSource(this.database) {

			@Override
			public Connection getConnection() throws SQLException {
				if (down.get()) {
					throw new SQLException("Down");
				}
				return super.getConnection();
			}

		};

		this.withRedis.withPropertyValues("lock.tables.initialize=never").run((context) -> {
			context.getBean(BackendMoveCheck.class).running().join();
			down.set(false);
			assertLocksAreRefused(context);
		});
	}

	@Test
	void lockDuringTheStartWaitsForTheCheck() {
		lock(this.withDatabase, LockMode.EFFICIENCY);
		AtomicBoolean ran = new AtomicBoolean();

		this.withRedis
			.withInitializer((context) -> ((GenericApplicationContext) context).registerBean(InitializingBean.class,
					() -> () -> context.getBean(LockTemplate.class)
						.execute(LockRequest.of("k"), (lease) -> ran.getAndSet(true))))
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("had them in 'jdbc'"));
		assertThat(ran).isFalse();
	}

	private static void assertLocksAreRefused(AssertableApplicationContext context) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> context.getBean(LockTemplate.class).execute(LockRequest.of("k"), (lease) -> null))
			.withMessageContaining("had them in 'jdbc'");
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> context.getBean(NamedLocks.class).acquire("k", "ada", Duration.ofSeconds(1)));
	}

	@Test
	void startDoesNotWaitForAWarning() throws SQLException {
		lock(this.withDatabase, LockMode.EFFICIENCY);
		CompletableFuture<Void> started = new CompletableFuture<>();
		Connection connection = spy(this.database.getConnection());
		willAnswer((call) -> {
			started.join();
			return call.callRealMethod();
		}).given(connection).prepareStatement(anyString());
		DataSource single = new SingleConnectionDataSource(connection, true);
		this.database = new DelegatingDataSource(this.database) {
			@Override
			public Connection getConnection() throws SQLException {
				return single.getConnection();
			}
		};
		// A start that waited would wait for ever, since the connection succeeds
		assertTimeoutPreemptively(Duration.ofMinutes(2),
				() -> this.withRedis
					.withPropertyValues("lock.tables.initialize=never", "lock.jdbc.timeout=1h", "lock.on-mistake=warn")
					.run((context) -> {
						assertThat(ReportedMistakes.of(context)).isEmpty();
						started.complete(null);
						assertThat(afterSearch(context)).hasSize(1);
					}));
	}

	@Test
	void tablesAreFoundInH2() {
		assertTablesAreFound();
	}

	@Test
	@Tag("slow")
	@UsesServer("postgresql")
	void tablesAreFoundInPostgres() {
		this.database = PostgresServer.freshDatabase();
		assertTablesAreFound();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Tag("slow")
	@UsesServer("mariadb")
	void tablesAreFoundInMariaDb(boolean mysqlDriver) {
		this.database = mysqlDriver ? MariaDbServer.mysqlDriverDataSource() : MariaDbServer.freshDatabase();
		assertTablesAreFound();
	}

	private void assertTablesAreFound() {
		// A statement on a missing table would throw
		assertThat(LockTraces.read(this.database, LockTables.DEFAULT, Duration.ofSeconds(20),
				(traces) -> Optional.of(traces.hasEntries("a:{") || !traces.tokenOrigins("a:{").isEmpty())))
			.contains(false);
		lock(this.withDatabase, LockMode.EFFICIENCY);
		assertThat(reports(this.withRedis)).hasSize(1);
		String schema = "Locks" + UUID.randomUUID().toString().substring(0, 8);
		new JdbcTemplate(this.database).execute("CREATE SCHEMA " + schema);
		String[] renamed = { "lock.tables.schema=" + schema, "lock.tables.prefix=App_" };
		lock(this.withRedis.withPropertyValues(renamed), LockMode.CORRECTNESS);
		assertThat(reports(this.withRedis, renamed)).isEmpty();
		assertThat(reports(this.withDatabase, renamed)).singleElement().asString().contains(schema + ".App_fence");
	}

}
