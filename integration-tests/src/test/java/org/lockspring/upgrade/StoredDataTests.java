package org.lockspring.upgrade;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.mongodb.FencedDocuments;
import org.lockspring.testing.ManualScheduler;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The current library continues with the locks, tokens and runs in {@link Fixtures}. */
@Tag("slow")
class StoredDataTests {

	@Test
	@UsesServer("mariadb")
	void tokensContinueInNarrowTables() {
		DataSource database = Fixtures.mariaDb("narrow-tables.sql");
		long stored = new JdbcTemplate(database).queryForObject("SELECT token FROM lock_entry", Long.class);
		application("jdbc").withBean(DataSource.class, () -> database)
			.run((context) -> assertTokensContinue(context, "account", stored));
	}

	@Test
	@UsesServer("redis")
	void tokensContinueAfterARedisCounter() throws IOException {
		try (RedisServer redis = RedisServer.start()) {
			Fixtures.restore("redis-counter.tsv", redis);
			long stored = Long.parseLong(String.valueOf(redis.command("GET", "shop:{stock}:fence")));
			application(redis).run((context) -> assertThat(nextToken(context, "stock")).isGreaterThan(stored));
		}
	}

	@Test
	@UsesServer("mongodb")
	void tokensContinueInMongoDb() throws IOException {
		MongoDatabaseFactory database = Fixtures.mongoDb("mongodb.jsonl");
		long stored = database.getMongoDatabase().getCollection("lock_fence").find().first().getLong("token");
		application(database).withPropertyValues("lock.fencing.mongodb.enabled=true")
			.withBean(MongoTransactionManager.class, () -> new MongoTransactionManager(database))
			.run((context) -> assertTokensContinue(context, "account", stored));
	}

	@Test
	@UsesServer("mongodb")
	void fencedDocumentRefusesAnOlderToken() throws IOException {
		MongoDatabaseFactory database = Fixtures.mongoDb("mongodb.jsonl");
		FencedDocuments documents = new FencedDocuments(new MongoTemplate(database));
		application(database).run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			// The token of an unused key comes from the clock, which is behind the
			// fixture
			assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(
					() -> locks.execute(correctness("unused"), (lease) -> documents.claim("alice", Account.class)));
			Account account = locks.execute(correctness("account"), (lease) -> documents.claim("alice", Account.class));
			assertThat(account).isEqualTo(new Account("alice", 100));
		});
	}

	@Test
	@UsesServer("mariadb")
	void runsWithoutAZoneStayFinishedUntilTheirPeriodEnds() {
		DriverManagerDataSource database = Fixtures.mariaDb("runs-without-zone.sql");
		jobs(database).run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(jobs::invoice);
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(jobs::backup);
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(jobs::report);
		});
		jobs(Fixtures.withClock(database, Fixtures.WRITTEN.plus(Duration.ofDays(1)))).run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(jobs::invoice);
			assertThat(List.of(jobs.backup(), jobs.report())).containsOnly("done");
		});
	}

	@Test
	@UsesServer("mariadb")
	void runWithoutAZoneCountsAfterTheZoneHasChanged() {
		application("jdbc").withBean(DataSource.class, () -> Fixtures.mariaDb("runs-without-zone.sql"))
			.withBean(ReportInLondon.class)
			.run((context) -> assertThatExceptionOfType(WorkAlreadyDoneException.class)
				.isThrownBy(context.getBean(ReportInLondon.class)::report));
	}

	@Test
	@UsesServer("mariadb")
	void namedLockStaysHeldInATable() {
		application("jdbc").withBean(DataSource.class, () -> Fixtures.mariaDb("named-lock.sql"))
			.run(StoredDataTests::assertNamedLockIsHeld);
	}

	@Test
	@UsesServer("redis")
	void namedLockStaysHeldInRedis() throws IOException {
		try (RedisServer redis = RedisServer.start()) {
			Fixtures.restore("named-lock.tsv", redis);
			application(redis).run(StoredDataTests::assertNamedLockIsHeld);
		}
	}

	@Test
	@UsesServer("mongodb")
	void namedLockStaysHeldInMongoDb() throws IOException {
		application(Fixtures.mongoDb("mongodb.jsonl")).run(StoredDataTests::assertNamedLockIsHeld);
	}

	@Test
	@UsesServer("redis")
	void tickStaysTakenInRedis() throws IOException {
		try (RedisServer redis = RedisServer.start()) {
			Fixtures.restore("tick.tsv", redis);
			AtomicInteger runs = new AtomicInteger();
			application(redis).withBean(ManualScheduler.class).withBean("files", Cleanup.class, runs).run((context) -> {
				context.getBean(ManualScheduler.class).fire("deleteOld");
				assertThat(runs).hasValue(0);
				context.getBean(ManualScheduler.class).fire("deleteOld");
				assertThat(runs).hasValue(1);
			});
		}
	}

	private static void assertTokensContinue(ApplicationContext context, String key, long stored) {
		FencingGuard guard = context.getBean(FencingGuard.class);
		String resource = "shop:{" + key + "}";
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> guard.claim(resource, new FencingToken(stored - 1)));
		assertThat(nextToken(context, key)).isGreaterThan(stored);
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> guard.claim(resource, new FencingToken(stored)));
	}

	private static void assertNamedLockIsHeld(ApplicationContext context) {
		NamedLocks locks = context.getBean(NamedLocks.class);
		Duration ttl = Duration.ofHours(1);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> locks.acquire("draft", "Bob", ttl))
			.satisfies((busy) -> assertThat(busy.getHolder().name()).isEqualTo("Zoë"));
		assertThat(locks.release("draft", "Zoë")).isTrue();
		assertThat(locks.acquire("draft", "Bob", ttl).name()).isEqualTo("Bob");
	}

	private static long nextToken(ApplicationContext context, String key) {
		return context.getBean(LockTemplate.class).execute(correctness(key), (lease) -> lease.fencingToken().value());
	}

	private static LockRequest correctness(String key) {
		return LockRequest.of(key).withMode(LockMode.CORRECTNESS);
	}

	private static ApplicationContextRunner jobs(DataSource database) {
		return application("jdbc").withBean(DataSource.class, () -> database).withBean(Jobs.class);
	}

	private static ApplicationContextRunner application(RedisServer redis) {
		return application("redis").withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.host=" + redis.host(), "spring.data.redis.port=" + redis.port());
	}

	private static ApplicationContextRunner application(MongoDatabaseFactory database) {
		// The context must not close the client of the shared server
		return application("mongodb")
			.withInitializer((context) -> context.getBeanFactory().registerSingleton("mongoDatabase", database));
	}

	/** Healing is off, because it would hide a counter that the library has not found. */
	private static ApplicationContextRunner application(String backend) {
		Class<?>[] library = ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> name.startsWith("org.lockspring."))
			.map((name) -> ClassUtils.resolveClassName(name, null))
			.toArray(Class<?>[]::new);
		return new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(library))
			.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class,
					DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class))
			.withPropertyValues("lock.namespace=shop", "lock.efficiency.backend=" + backend,
					"lock.correctness.backend=" + backend, "lock.fencing.heal=false", "lock.ttl=10m",
					"lock.jdbc.timeout=30s", "lock.mongodb.timeout=30s");
	}

	record Account(String id, int balance) {
	}

	/** The jobs that have written the fixture. Nothing schedules them. */
	static class Jobs {

		@DistributedLock(key = "invoice:17", mode = LockMode.CORRECTNESS, once = "forever")
		public String invoice() {
			return "done";
		}

		@DistributedLock(key = "backup", mode = LockMode.CORRECTNESS, once = "1d")
		public String backup() {
			return "done";
		}

		@Scheduled(cron = "0 0 0 * * *", zone = "Europe/Berlin")
		@DistributedLock(key = "report", mode = LockMode.CORRECTNESS, once = "0 0 0 * * *")
		public String report() {
			return "done";
		}

	}

	@EnableScheduling
	static class Cleanup {

		private final AtomicInteger runs;

		Cleanup(AtomicInteger runs) {
			this.runs = runs;
		}

		@Scheduled(cron = "0 0 3 * * *", zone = "UTC")
		@DistributedLock("cleanup")
		public void deleteOld() {
			this.runs.incrementAndGet();
		}

	}

	/** By the calendar of London, the stored run began on the day before. */
	static class ReportInLondon {

		@Scheduled(cron = "0 0 0 * * *", zone = "Europe/London")
		@DistributedLock(key = "report", mode = LockMode.CORRECTNESS, once = "0 0 0 * * *")
		public void report() {
		}

	}

}
