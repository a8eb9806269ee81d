package org.lockspring;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

import com.zaxxer.hikari.HikariDataSource;
import javax.sql.DataSource;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.Entries;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PgBouncer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.RedisCluster;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.Lifecycle;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.transaction.annotation.Isolation;

import static org.assertj.core.api.Assertions.assertThat;

/** The contracts of shared and named locks, under the settings that applications have. */
@Tag("slow")
class SharedAndNamedLocksTests {

	@ParameterizedTest
	@UsesServer("postgresql")
	@EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DEFAULT")
	void postgres(Isolation level) {
		runInDatabase(PostgresServer.freshDatabase(), "postgresql", level);
	}

	@ParameterizedTest
	@UsesServer("mysql")
	@EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DEFAULT")
	void mySql(Isolation level) {
		runInDatabase(MySqlServer.freshDatabase(), "mysql", level);
	}

	@ParameterizedTest
	@UsesServer("mariadb")
	@EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DEFAULT")
	void mariaDb(Isolation level) {
		runInDatabase(MariaDbServer.freshDatabase(), "mariadb", level);
	}

	@ParameterizedTest
	@UsesServer("h2")
	@EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DEFAULT")
	void h2(Isolation level) {
		runInDatabase(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID()), "h2", level);
	}

	@Test
	@UsesServer({ "postgresql", "pgbouncer" })
	void behindPgBouncer() {
		runInDatabase(PgBouncer.inFrontOf(PostgresServer.freshDatabase().getDatabaseName()), "postgresql",
				Isolation.READ_COMMITTED);
	}

	@ParameterizedTest
	@UsesServer("redis")
	@ValueSource(strings = { "lettuce", "jedis" })
	void redisClusterWhileSlotsMigrate(String client) throws Exception {
		try (RedisCluster cluster = RedisCluster.start()) {
			RedisClusterConfiguration nodes = new RedisClusterConfiguration(
					cluster.nodes().stream().map(RedisServer::toString).toList());
			RedisConnectionFactory connections = client.equals("lettuce") ? new LettuceConnectionFactory(nodes)
					: new JedisConnectionFactory(nodes);
			((Lifecycle) connections).start();
			AtomicBoolean ended = new AtomicBoolean();
			CompletableFuture<Integer> migrations = CompletableFuture.supplyAsync(() -> migrate(cluster, ended),
					new SimpleAsyncTaskExecutor());
			try (RedisLockBackend backend = new RedisLockBackend(connections, Duration.ofDays(7), "cluster")) {
				run(backend);
			}
			finally {
				ended.set(true);
				((DisposableBean) connections).destroy();
			}
			assertThat(migrations.join()).isGreaterThan(2);
		}
	}

	/** All locks of the contracts have the key {@code key}, and therefore one slot. */
	private static int migrate(RedisCluster cluster, AtomicBoolean ended) {
		RedisServer owner = cluster.nodeOf("key");
		int migrations = 0;
		for (; !ended.get(); migrations++) {
			RedisServer next = cluster.nodes().get((cluster.nodes().indexOf(owner) + 1) % cluster.nodes().size());
			long start = System.nanoTime();
			cluster.migrate("key", owner, next);
			owner = next;
			// The pauses of a script double, so one of its attempts falls into this gap
			LockSupport.parkNanos(Math.max(Duration.ofMillis(100).toNanos(), 2 * (System.nanoTime() - start)));
		}
		return migrations;
	}

	private static void runInDatabase(DataSource database, String platform, Isolation level) {
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setDataSource(database);
			pool.setTransactionIsolation("TRANSACTION_" + level);
			new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-lock-" + platform + ".sql"))
				.execute(pool);
			try (JdbcLockBackend backend = new JdbcLockBackend(pool, Duration.ofDays(7), Duration.ofSeconds(30))) {
				run(backend);
			}
		}
	}

	private static void run(LockBackend backend) {
		Contract.store = backend;
		SummaryGeneratingListener listener = new SummaryGeneratingListener();
		LauncherFactory.create(LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build())
			.execute(LauncherDiscoveryRequestBuilder.request()
				.selectors(DiscoverySelectors.selectClass(Contract.class))
				.configurationParameter("junit.jupiter.conditions.deactivate", "*")
				.build(), listener);
		TestExecutionSummary summary = listener.getSummary();
		StringWriter failures = new StringWriter();
		summary.printFailuresTo(new PrintWriter(failures, true), 20);
		assertThat(failures.toString()).isEmpty();
		assertThat(summary.getTestsSucceededCount()).isPositive().isEqualTo(summary.getTestsFoundCount());
	}

	@Disabled("Only the tests around it run it")
	static class Contract extends SharedLockContract {

		private static LockBackend store;

		@Override
		protected LockBackend backend() {
			return store;
		}

		@Override
		protected int rounds() {
			return Repetitions.count(9, super.rounds());
		}

		/** Each renewal changes the entry of the group, while the others look for it. */
		@Test
		void readersThatRenewTogetherKeepTheirLocks() throws Exception {
			together(4, (thread) -> {
				LockEntry entry = acquireWhenFree(reader(LONG));
				for (int round = 0; round < 50; round++) {
					assertThat(Entries.renew(entry, LONG)).isEqualTo(Ownership.HELD);
				}
				assertThat(release(entry)).isEqualTo(Ownership.HELD);
			});
		}

	}

}
