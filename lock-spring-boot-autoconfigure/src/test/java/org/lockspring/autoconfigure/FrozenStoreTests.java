package org.lockspring.autoconfigure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

import javax.sql.DataSource;

import org.apache.curator.test.TestingServer;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.transaction.TransactionException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * With the timeouts of each store's page, a call ends while its server is stopped with
 * SIGSTOP.
 */
@Tag("slow")
class FrozenStoreTests {

	/** Below the minute for which Lettuce waits by default. */
	private static final long PATIENCE_SECONDS = 40;

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class));

	private final ApplicationContextRunner withRedis = this.application
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
		.withPropertyValues("spring.data.redis.timeout=500ms");

	@ParameterizedTest
	@CsvSource({ "lettuce, timed out after 500 millisecond", "jedis, Read timed out" })
	@UsesServer("redis")
	void callEndsOnRedis(String client, String reason) {
		try (RedisServer redis = RedisServer.start()) {
			assertUnavailable(this.withRedis.withPropertyValues("spring.data.redis.port=" + redis.port(),
					"spring.data.redis.client-type=" + client), redis::pause, redis::resume)
				.hasMessageContaining(reason);
		}
	}

	@Test
	@UsesServer("redis")
	void callEndsOnTheDedicatedRedisOfTheGuide() throws IOException {
		String guide = Files.readString(Path.of("../docs/reference/redis.md"));
		int start = guide.indexOf("class RedisForLocks");
		assertThat(Files.readString(Path.of("src/test/java/org/lockspring/autoconfigure/FrozenStoreTests.java")))
			.containsIgnoringWhitespaces(guide.substring(start, guide.indexOf("```", start)));
		try (RedisServer redis = RedisServer.start()) {
			assertUnavailable(
					this.withRedis.withUserConfiguration(RedisForLocks.class)
						.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port(),
								"app.locks.host=127.0.0.1", "app.locks.port=" + redis.port()),
					redis::pause, redis::resume)
				.hasMessageContaining("no response in time");
		}
	}

	@Test
	@UsesServer("redis")
	void callEndsOnRedisson() {
		try (RedisServer redis = RedisServer.start()) {
			Config config = new Config().setCodec(StringCodec.INSTANCE).setNettyThreads(2).setLazyInitialization(true);
			config.useSingleServer()
				.setAddress("redis://127.0.0.1:" + redis.port())
				.setConnectionMinimumIdleSize(2)
				.setTimeout(1000)
				.setRetryAttempts(0);
			assertUnavailable(
					this.application
						.withBean(RedissonClient.class, () -> Redisson.create(config),
								(bean) -> bean.setDestroyMethodName("shutdown"))
						.withPropertyValues("lock.efficiency.backend=memory", "lock.redisson.names=job:*"),
					redis::pause, redis::resume)
				.hasStackTraceContaining("timeout (1000 ms)");
		}
	}

	@Test
	@UsesServer("redis")
	void callEndsOnRedlock() {
		try (RedisServers redis = RedisServers.start(3)) {
			assertUnavailable(
					this.application.withPropertyValues("lock.efficiency.backend=redlock",
							"lock.redlock.bootstrap=true", "lock.redlock.nodes=" + String.join(",", redis.uris()),
							"lock.redlock.node-timeout=500ms"),
					() -> redis.servers().forEach(RedisServer::pause),
					() -> redis.servers().forEach(RedisServer::resume))
				.hasMessageContaining("no response in time");
		}
	}

	@Test
	@UsesServer("postgresql")
	void callEndsOnPostgreSql() throws SQLException {
		assertUnavailable(with(PostgresServer.freshDatabase(), "postgres", "?cancelSignalTimeout=1"),
				PostgresServer::pause, PostgresServer::resume)
			.hasStackTraceContaining("timed out");
	}

	@Test
	@UsesServer("mysql")
	void callEndsOnMySql() throws SQLException {
		assertUnavailable(with(MySqlServer.freshDatabase(), "root", ""), MySqlServer::pause, MySqlServer::resume)
			.hasStackTraceContaining("timed out");
	}

	@Test
	@UsesServer("mariadb")
	void callEndsOnMariaDb() throws SQLException {
		assertUnavailable(with(MariaDbServer.freshDatabase(), "root", ""), MariaDbServer::pause, MariaDbServer::resume)
			.hasStackTraceContaining("timed out");
	}

	@Test
	@UsesServer("postgresql")
	void callEndsOnTheTransactionBackend() throws SQLException {
		ApplicationContextRunner runner = with(PostgresServer.freshDatabase(), "postgres",
				"?socketTimeout=2&cancelSignalTimeout=1")
			.withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class,
					LockFencingAutoConfiguration.class))
			.withPropertyValues("lock.correctness.backend=transaction",
					"spring.datasource.hikari.connection-timeout=2000");
		assertThat(failure(runner, LockMode.CORRECTNESS, PostgresServer::pause, PostgresServer::resume))
			.isInstanceOf(TransactionException.class);
	}

	@Test
	@UsesServer("mongodb")
	void callEndsOnMongoDb() {
		try (MongoServer mongo = MongoServer.startStandalone()) {
			assertUnavailable(this.application.withBean(MongoDatabaseFactory.class, mongo::newDatabase)
				.withPropertyValues("lock.mongodb.timeout=500ms"), mongo::pause, mongo::resume)
				.hasMessageContaining("lock.mongodb.timeout");
		}
	}

	@Test
	@UsesServer("etcd")
	void callEndsOnEtcd() {
		try (EtcdServer etcd = EtcdServer.start()) {
			assertUnavailable(
					this.application.withPropertyValues("lock.efficiency.backend=etcd",
							"lock.etcd.endpoints=" + etcd.endpoint(), "lock.etcd.timeout=500ms"),
					etcd::pause, etcd::resume)
				.hasMessageContaining("lock.etcd.timeout");
		}
	}

	@Test
	@UsesServer("zookeeper")
	void callEndsOnZooKeeper(@TempDir Path data) {
		String port = String.valueOf(FreePorts.next());
		try (TestJvm server = TestJvm.start(ZooKeeperProgram.class, data.toString(), port)) {
			server.awaitOutput("listening");
			assertUnavailable(
					this.application.withPropertyValues("lock.efficiency.backend=zookeeper",
							"lock.zookeeper.connect-string=127.0.0.1:" + port, "lock.zookeeper.timeout=500ms"),
					server::pause, server::resume)
				.hasMessageContaining("lock.zookeeper.timeout");
		}
	}

	private ApplicationContextRunner with(DataSource database, String user, String options) throws SQLException {
		try (Connection connection = database.getConnection()) {
			String url = connection.getMetaData().getURL().replaceFirst("[?].*", "") + options;
			return this.application.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
				.withPropertyValues("spring.datasource.url=" + url, "spring.datasource.username=" + user,
						"spring.datasource.hikari.validation-timeout=1000", "lock.tables.initialize=always",
						"lock.jdbc.timeout=1s");
		}
	}

	private static AbstractThrowableAssert<?, Throwable> assertUnavailable(ApplicationContextRunner runner,
			Runnable pause, Runnable resume) {
		return assertThat(failure(runner, LockMode.EFFICIENCY, pause, resume))
			.isInstanceOf(LockUnavailableException.class);
	}

	private static Throwable failure(ApplicationContextRunner runner, LockMode mode, Runnable pause, Runnable resume) {
		AtomicReference<Throwable> failure = new AtomicReference<>();
		runner.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			// On a busy machine, the first connection can take longer than the timeout
			await().ignoreExceptions()
				.until(() -> locks.execute(LockRequest.of("job:1").withMode(mode), LockLease::isValid));
			FutureTask<Throwable> call = new FutureTask<>(() -> catchThrowable(
					() -> locks.execute(LockRequest.of("job:2").withMode(mode), LockLease::isValid)));
			pause.run();
			try {
				new Thread(call).start();
				failure.set(call.get(PATIENCE_SECONDS, TimeUnit.SECONDS));
			}
			finally {
				resume.run();
			}
		});
		return failure.get();
	}

	@Configuration(proxyBeanMethods = false)
	static class RedisForLocks {

		@Bean(defaultCandidate = false)
		@LockRedisConnectionFactory
		LettuceConnectionFactory lockConnectionFactory(@Value("${app.locks.host:redis-locks}") String host,
				@Value("${app.locks.port:6379}") int port) {
			return new LettuceConnectionFactory(new RedisStandaloneConfiguration(host, port));
		}

	}

	/** A ZooKeeper in the tests' own JVM could not be stopped with a signal. */
	static final class ZooKeeperProgram {

		private ZooKeeperProgram() {
		}

		public static void main(String[] args) throws Exception {
			try (TestingServer server = new TestingServer(Integer.parseInt(args[1]), Path.of(args[0]).toFile())) {
				System.out.println("listening on " + server.getPort());
				new CountDownLatch(1).await();
			}
		}

	}

}
