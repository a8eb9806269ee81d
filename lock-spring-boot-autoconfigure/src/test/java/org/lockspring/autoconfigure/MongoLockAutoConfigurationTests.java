package org.lockspring.autoconfigure;

import java.time.Duration;
import java.time.Instant;
import java.util.UUID;

import javax.sql.DataSource;

import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.core.NamedLocks;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.leader.LeaderElection;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.mongodb.MongoLockBackend;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The selection of the backend 'mongodb', and the features that rest on it. */
@Tag("extended")
class MongoLockAutoConfigurationTests {

	private static final String EFFICIENCY = "lock.efficiency.backend=mongodb";

	private static final String CORRECTNESS = "lock.correctness.backend=mongodb";

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockAdapterAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY);

	/** No server listens there, which the start must not notice. */
	private final ApplicationContextRunner withMongo = this.runner.withBean(MongoDatabaseFactory.class,
			() -> new SimpleMongoClientDatabaseFactory("mongodb://127.0.0.1:" + FreePorts.next() + "/test"));

	private final ApplicationContextRunner withBoth = this.withMongo.withBean(DataSource.class,
			MongoLockAutoConfigurationTests::h2);

	@Test
	void applicationWithOnlyMongoDbGetsIt() {
		assertBackends(this.withMongo, "mongodb", "mongodb");
	}

	@Test
	void applicationKeepsItsPresentStore() {
		assertBackends(this.withBoth, "jdbc", "jdbc");
		assertBackends(this.withMongo.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.port=" + FreePorts.next()), "redis", "redis");
		assertBackends(this.withMongo.withPropertyValues("lock.efficiency.backend=memory"), "memory", "memory");
		assertBackends(this.withMongo.withConfiguration(AutoConfigurations.of(LaterBackend.class)), "memory", "memory");
	}

	@Test
	void applicationWithSeveralDataSourcesStillHasNoStore() {
		this.withBoth.withBean("second", DataSource.class, MongoLockAutoConfigurationTests::h2)
			.run((context) -> assertThat(context).hasNotFailed().doesNotHaveBean(LockBackend.class));
	}

	@Test
	void propertyMovesOnlyItsOwnMode() {
		assertBackends(this.withBoth.withPropertyValues(EFFICIENCY), "mongodb", "jdbc");
		assertBackends(this.withBoth.withPropertyValues(CORRECTNESS), "jdbc", "mongodb");
		this.withBoth.withPropertyValues(EFFICIENCY, CORRECTNESS)
			.run((context) -> assertThat(context).hasSingleBean(MongoLockBackend.class)
				.doesNotHaveBean(JdbcLockBackend.class));
	}

	@Test
	void applicationWithoutTheSynchronousDriverIsToldWhatToAdd() {
		this.runner.withClassLoader(new FilteredClassLoader("com.mongodb.client"))
			.withPropertyValues(EFFICIENCY)
			.run((context) -> assertThat(
					new InvalidLockDefinitionFailureAnalyzer(null, null).analyze(context.getStartupFailure())
						.getAction())
				.contains("spring-boot-starter-data-mongodb", "reactive driver"));
	}

	@Test
	void propertiesReachTheBackend() {
		for (String property : new String[] { "lock.mongodb.timeout", "lock.mongodb.retention" }) {
			this.withMongo.withPropertyValues(property + "=0s")
				.run((context) -> assertThat(context).getFailure().rootCause().hasMessageContaining(property));
		}
	}

	@Test
	@Tag("slow")
	@UsesServer("mongodb")
	void secondInstanceLeadsWhenTheFirstStepsDown() {
		ApplicationContextRunner application = onServer().withBean(Import.class);
		application.run((first) -> {
			LeaderElection leader = first.getBean(LeaderElection.class);
			await().until(leader::isLeader);
			application.run((second) -> {
				assertThat(second.getBean(LeaderElection.class).isLeader()).isFalse();
				leader.stepDown(LongTtl.VALUE);
				await().until(second.getBean(LeaderElection.class)::isLeader);
			});
		});
	}

	@Test
	@Tag("slow")
	@UsesServer("mongodb")
	void shedLockKeepsItsLockForTheMinimumTime() {
		ApplicationContextRunner application = onServer();
		application.run((first) -> application.run((second) -> {
			for (Duration atLeast : new Duration[] { Duration.ZERO, LongTtl.VALUE }) {
				LockConfiguration job = new LockConfiguration(Instant.now(), "job", LongTtl.VALUE, atLeast);
				SimpleLock lock = first.getBean(LockProvider.class).lock(job).orElseThrow();
				assertThat(second.getBean(LockProvider.class).lock(job)).isEmpty();
				lock.unlock();
				assertThat(second.getBean(LockBackend.class).findAll("application:{", 10))
					.hasSize(atLeast.isZero() ? 0 : 1);
			}
		}));
	}

	@Test
	@Tag("slow")
	@UsesServer("mongodb")
	void namedLockOutlivesItsInstance() {
		ApplicationContextRunner application = onServer();
		application.run((first) -> first.getBean(NamedLocks.class).acquire("page", "$żaneta", LongTtl.VALUE));
		application.run((second) -> {
			NamedLocks locks = second.getBean(NamedLocks.class);
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> locks.acquire("page", "$Żaneta", LongTtl.VALUE));
			locks.extend("page", "$żaneta", LongTtl.VALUE);
			assertThat(locks.release("page", "$żaneta")).isTrue();
			assertThat(locks.release("page", "$żaneta")).isFalse();
		});
	}

	private ApplicationContextRunner onServer() {
		MongoDatabaseFactory database = MongoServer.shared().newDatabase();
		return this.runner.withBean(MongoDatabaseFactory.class, () -> MongoServer.shared().connect(database));
	}

	private static void assertBackends(ApplicationContextRunner application, String efficiency, String correctness) {
		application.run((context) -> assertThat(context.getBean(LockBackends.class))
			.extracting((backends) -> backends.efficiency().name(), (backends) -> backends.correctness().name())
			.containsExactly(efficiency, correctness));
	}

	private static DataSource h2() {
		return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1", "sa", "");
	}

	static class Import {

		@LeaderOnly("orders")
		public void poll() {
		}

	}

	@AutoConfiguration(after = LockAutoConfiguration.class)
	static class LaterBackend {

		@Bean
		MemoryLockBackend laterBackend() {
			return new MemoryLockBackend();
		}

	}

}
