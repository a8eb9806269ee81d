package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.UUID;

import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.TestServers;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleProperties;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;

import static org.assertj.core.api.Assertions.assertThat;

/** A bean holds a lease from its creation to its destruction, on each store. */
@Tag("slow")
class LeaseAtShutdownTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.namespace=" + UUID.randomUUID())
		// Only the library's grace period is short. Spring waits until its work is done
		.withBean(LifecycleProperties.class, () -> {
			LifecycleProperties lifecycle = new LifecycleProperties();
			lifecycle.setTimeoutPerShutdownPhase(Duration.ofMillis(100));
			return lifecycle;
		});

	@ParameterizedTest
	@CsvSource({ "lettuce, false", "lettuce, true", "jedis, true" })
	@UsesServer("redis")
	void redis(String client, boolean pooled) {
		ApplicationContextRunner redis = this.application
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port(),
					"spring.data.redis.client-type=" + client,
					"spring.data.redis.%s.pool.enabled=%s".formatted(client, pooled));
		assertRestarts(redis, true);
		assertRestarts(redis, false);
	}

	@Test
	@UsesServer("redis")
	void redlock() {
		try (RedisServers servers = RedisServers.start(3)) {
			assertRestarts(this.application.withPropertyValues("lock.efficiency.backend=redlock",
					"lock.redlock.nodes=" + String.join(",", servers.uris()), "lock.redlock.bootstrap=true",
					"lock.redlock.quarantine=1h", "lock.redlock.node-timeout=30s"), false);
		}
	}

	@Test
	@UsesServer("h2")
	void jdbc() {
		ApplicationContextRunner jdbc = this.application
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
			.withPropertyValues("lock.tables.initialize=always",
					"spring.datasource.url=jdbc:h2:mem:%s;DB_CLOSE_DELAY=-1".formatted(UUID.randomUUID()));
		assertRestarts(jdbc, true);
		assertRestarts(jdbc, false);
	}

	@Test
	@UsesServer("mongodb")
	void mongoDb() {
		assertRestarts(
				this.application.withPropertyValues("lock.mongodb.timeout=30s")
					.withBean(MongoDatabaseFactory.class,
							() -> new SimpleMongoClientDatabaseFactory(MongoServer.uri(List.of(MongoServer.shared())))),
				false);
	}

	@Test
	@UsesServer("etcd")
	void etcd() {
		assertRestarts(this.application.withPropertyValues("lock.efficiency.backend=etcd",
				"lock.etcd.endpoints=" + EtcdServer.shared().endpoint(), "lock.etcd.timeout=30s"), false);
	}

	@Test
	@UsesServer("zookeeper")
	void zooKeeper() throws Exception {
		TestServers.started("zookeeper", Version.getVersion() + " (in this JVM)");
		try (TestingServer server = new TestingServer(FreePorts.next())) {
			assertRestarts(this.application.withPropertyValues("lock.efficiency.backend=zookeeper",
					"lock.zookeeper.connect-string=" + server.getConnectString(), "lock.zookeeper.session-timeout=60s",
					"lock.zookeeper.timeout=30s"), false);
		}
	}

	/** The second start needs the lock for itself. */
	private static void assertRestarts(ApplicationContextRunner application, boolean shared) {
		for (LockRequest request : List.of(LockRequest.of("k").withShared(shared), LockRequest.of("k"))) {
			application.withBean(LockRequest.class, () -> request)
				.withBean(Holder.class)
				.run((context) -> assertThat(context).hasNotFailed());
		}
	}

	static class Holder {

		private final LockTemplate locks;

		private final LockRequest request;

		private LockLease lease;

		Holder(LockTemplate locks, LockRequest request) {
			this.locks = locks;
			this.request = request;
		}

		@PostConstruct
		void acquire() {
			this.lease = this.locks.acquire(this.request);
		}

		@PreDestroy
		void close() {
			this.lease.close();
		}

	}

}
