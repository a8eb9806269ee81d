package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.Version;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.TestServers;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A holder needs no thread or connection that its application can occupy. One JVM serves
 * all stores at once. On Java 21 and later, it also occupies the carrier threads.
 */
@Tag("slow")
@Tag("alone")
@UsesServer({ "redis", "postgresql", "mysql", "mariadb", "mongodb", "etcd", "zookeeper" })
class BusyApplicationTests {

	/** With a parallelism of 1, futures would not use the common pool. */
	private static final List<String> SMALL_POOLS = List.of("-Djava.util.concurrent.ForkJoinPool.common.parallelism=2",
			"-Djdk.virtualThreadScheduler.parallelism=1", "-Djdk.virtualThreadScheduler.maxPoolSize=1",
			"-Dreactor.schedulers.defaultPoolSize=2", "-Dreactor.schedulers.defaultBoundedElasticSize=2");

	private static String output;

	private static TestJvm unclosed;

	@BeforeAll
	static void run() throws Exception {
		unclosed = TestJvm.start(UnclosedTemplate.class);
		TestServers.started("zookeeper", Version.getVersion() + " (in this JVM)");
		String redis = " spring.data.redis.port=" + RedisServer.shared().port();
		try (RedisServers redlock = RedisServers.start(3);
				TestingServer zooKeeper = new TestingServer(FreePorts.next());
				TestJvm application = TestJvm.startInOwnSession(null, SMALL_POOLS, BusyApplicationProgram.class, List
					.of("lettuce" + redis, "jedis spring.data.redis.client-type=jedis" + redis,
							"redlock lock.redlock.bootstrap=true lock.redlock.node-timeout=10s lock.redlock.nodes="
									+ String.join(",", redlock.uris()),
							sql("postgresql"), sql("mysql"), sql("mariadb"),
							"mongodb uri=" + MongoServer.uri(List.of(MongoServer.shared())),
							"etcd lock.etcd.timeout=30s lock.etcd.endpoints=" + EtcdServer.shared().endpoint(),
							"zookeeper lock.zookeeper.timeout=30s lock.zookeeper.session-timeout=9s lock.zookeeper.connect-string="
									+ zooKeeper.getConnectString()))) {
			application.awaitEnd();
			output = application.output();
		}
	}

	@AfterAll
	static void stop() {
		unclosed.close();
	}

	private static String sql(String platform) {
		DriverManagerDataSource database = SqlServers.freshDatabase(platform);
		return "%s spring.datasource.url=%s spring.datasource.username=%s spring.datasource.password=%s".formatted(
				platform, database.getUrl(), Objects.toString(database.getUsername(), ""),
				Objects.toString(database.getPassword(), ""));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis", "redlock", "postgresql", "mysql", "mariadb", "mongodb", "etcd",
			"zookeeper" })
	void locksAndLeadershipsLastAndDeadlinesPass(String store) {
		assertThat(line("RESULT " + store)).endsWith(" []");
	}

	/** A servlet container looks for them right away. */
	@Test
	void noThreadOutlivesTheApplication() {
		assertThat(line("THREADS")).endsWith(" []");
	}

	private static String line(String start) {
		return output.lines()
			.filter((line) -> line.startsWith(start))
			.findFirst()
			.orElseThrow(() -> new AssertionError(output));
	}

	@Test
	void threadsOfATemplateThatNobodyClosesEndByThemselves() {
		unclosed.awaitEnd();
		assertThat(unclosed.output()).contains("NO THREADS");
	}

	static final class UnclosedTemplate {

		public static void main(String[] args) {
			LockTemplate locks = new LockTemplate(new MemoryLockBackend(), new LockSettings("app"));
			try (LockLease lease = locks.acquire(LockRequest.of("k").withTtl(Duration.ofSeconds(6)))) {
				await().atMost(Duration.ofMinutes(1))
					.until(() -> BusyApplicationProgram.threadsOfTheLibrary().contains("lock-renewal"));
			}
			await().atMost(Duration.ofMinutes(1)).until(BusyApplicationProgram::threadsOfTheLibrary, List::isEmpty);
			System.out.println("NO THREADS");
		}

	}

}
