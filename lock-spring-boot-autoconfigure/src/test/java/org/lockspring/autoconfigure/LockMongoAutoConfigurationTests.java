package org.lockspring.autoconfigure;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;

import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.mongodb.internal.MongoFencingGuard;
import org.lockspring.observation.LockObservations;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.redis.RedisFencingGuard;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Two applications share a lock store and a database. The store drops the lock of a
 * holder, which does not notice, as after a stall.
 */
@Tag("slow")
@UsesServer("mongodb")
@ExtendWith(OutputCaptureExtension.class)
class LockMongoAutoConfigurationTests {

	private static final LockRequest REQUEST = LockRequest.of("account").withMode(LockMode.CORRECTNESS);

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final MongoDatabaseFactory database = MongoServer.shared().newDatabase();

	private final MongoTemplate mongo = new MongoTemplate(this.database);

	private final ApplicationContextRunner withoutDatabase = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockMongoAutoConfiguration.class, TransactionAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.efficiency.backend=memory", "lock.correctness.backend=memory",
				"lock.fencing.claim-timeout=1m")
		.withBean(MemoryLockBackend.class, () -> this.store);

	private final ApplicationContextRunner runner = this.withoutDatabase
		.withBean(MongoDatabaseFactory.class, () -> MongoServer.shared().connect(this.database))
		.withUserConfiguration(MongoTransactions.class)
		.withBean(Bank.class);

	@Test
	void transactionWithoutTheGuardIsRefused() {
		this.mongo.insert(new Account("a", 0));
		DriverManagerDataSource sql = h2(UUID.randomUUID().toString());
		ApplicationContextRunner unguarded = this.runner.withPropertyValues("lock.fencing.mongodb.enabled=false");
		unguarded.run((context) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> context.getBean(Bank.class).deposit(1))
			.withMessageContainingAll("no fencing guard watches", "lock.fencing.mongodb.enabled")
			.withMessageNotContaining("JdbcFencingGuard"));
		unguarded.withBean(DriverManagerDataSource.class, () -> sql)
			.withBean(TransactionTemplate.class, () -> new TransactionTemplate(new JdbcTransactionManager(sql)))
			.run((context) -> assertRefused(
					() -> new Application(context).locked(() -> context.getBean(TransactionTemplate.class)
						.executeWithoutResult((status) -> context.getBean(Bank.class).deposit(1)))));
		assertThat(balance()).isZero();
		assertThat(this.mongo.collectionExists("lock_fence")).isFalse();
	}

	private static void assertRefused(Runnable call) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(call::run)
			.withMessageContaining("no fencing guard watches");
	}

	@Test
	void applicationWithoutAManagerOrWithoutCorrectnessLeavesMongoDbAlone() {
		ApplicationContextRunner application = this.withoutDatabase.withBean(MongoDatabaseFactory.class,
				() -> MongoServer.shared().connect(this.database));
		application.run((context) -> context.getBean(LockTemplate.class).acquire(REQUEST).close());
		application.withUserConfiguration(MongoTransactions.class).run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.mongo.collectionExists("lock_fence")).isFalse();
	}

	@Test
	void holderThatStallsBeforeItsTransactionIsRefused(CapturedOutput output) {
		withTwo((older, newer) -> assertThatException().isThrownBy(() -> stallBetweenReadAndTransaction(older, newer))
			.isInstanceOfAny(StaleFencingTokenException.class, LockLostException.class));
		assertThat(balance()).isEqualTo(10);
		assertThat(output).doesNotContain("no fencing guard watches");
	}

	@Test
	void methodThatDoesNotJoinLeavesNoClaimInItsCallersTransaction() {
		withTwo(this.runner.withPropertyValues("lock.fencing.claim-timeout=10s").withUserConfiguration(Warehouse.class),
				(application, unused) -> application.transaction(() -> {
					application.bank().write(1);
					application.beans().getBean(Warehouse.class).take();
					application.beans().getBean(Warehouse.class).take();
				}));
		assertThat(balance()).isEqualTo(1);
	}

	private void stallBetweenReadAndTransaction(Application older, Application newer) {
		older.locked(() -> {
			long read = balance();
			this.store.reset();
			depositElsewhere(newer).join();
			older.transaction(() -> older.bank().write(read + 1));
		});
	}

	@Test
	void nextHolderWaitsForTheOpenTransactionOfAStalledOneAndReadsItsCommit() {
		withTwo((older, newer) -> {
			CompletableFuture<CompletableFuture<Void>> next = new CompletableFuture<>();
			older.bank().deposit(1, () -> {
				this.store.reset();
				next.complete(depositElsewhere(newer));
				await().until(() -> next.join().isDone() || isClaimWaiting());
			});
			next.join().join();
		});
		assertThat(balance()).isEqualTo(11);
	}

	private boolean isClaimWaiting() {
		return !MongoServer.shared()
			.admin(new Document("currentOp", 1).append("ns", this.database.getMongoDatabase().getName() + ".lock_fence")
				.append("writeConflicts", new Document("$gt", 0)))
			.getList("inprog", Document.class)
			.isEmpty();
	}

	@Test
	void lockInsideATransactionWorksUnlessItsSnapshotIsOlderThanTheLastHolder() {
		withTwo((first, second) -> {
			first.transaction(() -> first.bank().deposit(first.bank().read() + 1));
			assertThatExceptionOfType(ConcurrencyFailureException.class).isThrownBy(() -> first.transaction(() -> {
				first.bank().read();
				depositElsewhere(second).join();
				first.locked(() -> {
					throw new AssertionError("The critical section would read an old balance");
				});
			}));
			first.transaction(() -> first.bank().deposit(100));
		});
		assertThat(balance()).isEqualTo(111);
	}

	@Test
	void transactionWithAWeakWriteConcernIsSuspected(CapturedOutput output) {
		withTwo((first, second) -> {
			for (WriteConcern concern : List.of(WriteConcern.MAJORITY, WriteConcern.W1)) {
				assertThat(output).doesNotContain("weak-write-concern");
				first.manager().setOptions(TransactionOptions.builder().writeConcern(concern).build());
				first.bank().deposit(1);
			}
		});

		assertThat(output).containsOnlyOnce("weak-write-concern");
	}

	@Test
	void callThatTimesOutOnABlockedKeyIsCounted() {
		SimpleMeterRegistry meters = new SimpleMeterRegistry();
		ObservationRegistry registry = ObservationRegistry.create();
		registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
		ApplicationContextRunner observed = this.runner.withPropertyValues("lock.fencing.claim-timeout=1s")
			.withBean(LockObservations.class, () -> new LockObservations(registry, null));
		withTwo(observed, (older, newer) -> assertThatException().isThrownBy(() -> older.bank().deposit(1, () -> {
			this.store.reset();
			depositElsewhere(newer).join();
		})).havingCause().isInstanceOf(LockUnavailableException.class));
		await().untilAsserted(
				() -> assertThat(meters.find("lock.hold.blocked").counters()).map(Counter::count).containsExactly(1.0));
	}

	@Test
	void lockInsideAReadOnlyTransactionIsRefused() {
		withTwo((first, second) -> {
			TransactionTemplate reading = new TransactionTemplate(first.manager());
			reading.setReadOnly(true);
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> reading.executeWithoutResult((status) -> first.locked(first.bank()::read)))
				.withMessageContaining("read-only");
			first.locked(() -> reading.executeWithoutResult((status) -> first.bank().read()));
		});
	}

	@Test
	void innerCommitRefusesAnOlderHolderAfterTheOuterRollback() {
		withTwo((older, newer) -> assertThatException().isThrownBy(() -> older.locked(() -> {
			this.store.reset();
			CompletableFuture.runAsync(() -> new TransactionTemplate(newer.manager()).executeWithoutResult((status) -> {
				newer.locked(() -> newer.transaction(() -> newer.bank().write(10)));
				status.setRollbackOnly();
			})).join();
			// As if the newer holder had crashed before it could claim again
			this.mongo.getCollection("lock_fence").deleteMany(Document.parse("{ _id: { $not: /^#inner/ } }"));
			older.transaction(() -> older.bank().write(1));
		})).isInstanceOfAny(StaleFencingTokenException.class, LockLostException.class));
		assertThat(balance()).isEqualTo(10);
	}

	@Test
	@UsesServer({ "mongodb", "redis", "h2" })
	void otherGuardsStayOn() {
		String name = UUID.randomUUID().toString();
		DriverManagerDataSource sql = h2(name);
		this.mongo.insert(new Account("a", 0));
		this.runner
			.withConfiguration(
					AutoConfigurations.of(DataRedisAutoConfiguration.class, LockR2dbcAutoConfiguration.class))
			.withBean(DriverManagerDataSource.class, () -> sql)
			.withBean(TransactionTemplate.class, () -> new TransactionTemplate(new JdbcTransactionManager(sql)))
			.withBean(ConnectionFactory.class, () -> ConnectionFactories.get("r2dbc:h2:mem://sa@/" + name))
			.withUserConfiguration(RedisGuard.class)
			.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port(),
					"lock.namespace=" + UUID.randomUUID())
			.run((context) -> {
				for (Class<?> guard : List.of(MongoFencingGuard.class, JdbcFencingGuard.class, RedisFencingGuard.class,
						R2dbcFencingGuard.class)) {
					assertThat(context).hasSingleBean(guard);
				}
				TransactionTemplate jdbc = context.getBean(TransactionTemplate.class);
				AtomicLong token = new AtomicLong();
				context.getBean(Bank.class).deposit(1, () -> {
					token.set(CurrentLock.fencingToken().value());
					jdbc.executeWithoutResult((status) -> new JdbcTemplate(sql).execute("SELECT 1"));
				});
				assertThat(new JdbcTemplate(sql).queryForList("SELECT token FROM lock_fence", Long.class))
					.containsOnly(token.get());
				assertThat(this.mongo.getCollection("lock_fence").distinct("token", Long.class))
					.containsOnly(token.get());
				assertThat(balance()).isOne();
			});
	}

	@Test
	void guardOfSendersStaysOn() {
		DriverManagerDataSource sql = h2(UUID.randomUUID().toString());
		this.withoutDatabase.withBean(MongoDatabaseFactory.class, () -> MongoServer.shared().connect(this.database))
			.withBean(DriverManagerDataSource.class, () -> sql)
			.withConfiguration(AutoConfigurations.of(LockHttpAutoConfiguration.class))
			.withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(sql),
					(bean) -> bean.setPrimary(true))
			.withBean(MongoTransactionManager.class, () -> new MongoTransactionManager(this.database))
			.withPropertyValues("lock.correctness.backend=transaction")
			.run((context) -> assertThat(context).hasSingleBean(MongoFencingGuard.class)
				.hasBean("distributedLockSenderOnlyGuard"));
	}

	private static DriverManagerDataSource h2(String name) {
		return new DriverManagerDataSource("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1", "sa", "");
	}

	@Test
	void localLocksHaveNoGuard() {
		this.runner.withConfiguration(AutoConfigurations.of(LocalLockAutoConfiguration.class))
			.withPropertyValues("lock.enabled=false")
			.run((context) -> assertThat(context).hasNotFailed().doesNotHaveBean(MongoFencingGuard.class));
	}

	@Test
	void standaloneServerRefusesOnlyTransactions() {
		try (MongoServer standalone = MongoServer.startStandalone()) {
			this.withoutDatabase.withBean(MongoDatabaseFactory.class, standalone::newDatabase)
				.withUserConfiguration(MongoTransactions.class, Bank.class)
				.run((context) -> {
					context.getBean(LockTemplate.class).acquire(REQUEST).close();
					assertThatExceptionOfType(InvalidLockDefinitionException.class)
						.isThrownBy(() -> context.getBean(Bank.class).deposit(1))
						.withMessageContainingAll("replica set", "FencedDocuments");
				});
		}
	}

	@Test
	void serverThatIsDownDoesNotStopTheStart(CapturedOutput output) {
		String nowhere = "mongodb://127.0.0.1:" + FreePorts.next() + "/test?serverSelectionTimeoutMS=100";
		this.withoutDatabase.withBean(MongoDatabaseFactory.class, () -> new SimpleMongoClientDatabaseFactory(nowhere))
			.withUserConfiguration(MongoTransactions.class, Bank.class)
			.run((context) -> assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> context.getBean(LockTemplate.class).acquire(REQUEST))
				.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue()));
		assertThat(output).contains("cannot prepare its collection");
	}

	private void withTwo(BiConsumer<Application, Application> test) {
		withTwo(this.runner, test);
	}

	private void withTwo(ApplicationContextRunner application, BiConsumer<Application, Application> test) {
		this.mongo.insert(new Account("a", 0));
		application
			.run((first) -> application.run((second) -> test.accept(new Application(first), new Application(second))));
	}

	private static CompletableFuture<Void> depositElsewhere(Application application) {
		return CompletableFuture.runAsync(() -> application.bank().deposit(10));
	}

	private long balance() {
		return this.mongo.findById("a", Account.class).balance();
	}

	private record Application(BeanFactory beans) {

		Bank bank() {
			return this.beans.getBean(Bank.class);
		}

		MongoTransactionManager manager() {
			return this.beans.getBean("transactionManager", MongoTransactionManager.class);
		}

		void locked(Runnable section) {
			this.beans.getBean(LockTemplate.class).execute(REQUEST, (lease) -> {
				section.run();
				return null;
			});
		}

		void transaction(Runnable work) {
			TransactionTemplate template = new TransactionTemplate(manager());
			template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			template.executeWithoutResult((status) -> work.run());
		}

	}

	static class Warehouse {

		@Bean(defaultCandidate = false)
		static JdbcTransactionManager stock() {
			return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
		}

		@Transactional(transactionManager = "stock", propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "stock", mode = LockMode.CORRECTNESS, joinTransaction = false)
		public void take() {
		}

	}

	static class Bank {

		private final MongoTemplate mongo;

		Bank(MongoDatabaseFactory database) {
			this.mongo = new MongoTemplate(database);
		}

		@Transactional
		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS, waitTime = "1m")
		public void deposit(long amount) {
			write(read() + amount);
		}

		@Transactional
		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		public void deposit(long amount, Runnable afterRead) {
			long balance = read();
			afterRead.run();
			write(balance + amount);
		}

		public long read() {
			return this.mongo.findById("a", Account.class).balance();
		}

		public void write(long balance) {
			this.mongo.save(new Account("a", balance));
		}

	}

	record Account(String id, long balance) {
	}

	@Configuration(proxyBeanMethods = false)
	static class MongoTransactions {

		/** The declared type does not reveal MongoDB. */
		@Bean
		@Primary
		PlatformTransactionManager transactionManager(MongoDatabaseFactory database) {
			return new MongoTransactionManager(database);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class RedisGuard {

		@Bean
		RedisFencingGuard redisGuard(RedisConnectionFactory connections) {
			return new RedisFencingGuard(connections);
		}

	}

}
