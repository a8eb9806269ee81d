package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

import javax.sql.DataSource;

import io.etcd.jetcd.Client;
import io.lettuce.core.RedisURI;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.etcd.EtcdLockBackend;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.redis.RedlockBackend;
import org.lockspring.redis.RedlockSettings;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.OwnTables;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

import static org.assertj.core.api.Assertions.assertThat;

/** The stores that an application declares as beans, as the reference describes them. */
@Tag("slow")
class DeclaredStoreTests {

	private static final Duration RETENTION = Duration.ofDays(7);

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
		.withPropertyValues("lock.namespace=declared");

	@Test
	@UsesServer("redis")
	void redis() {
		LettuceConnectionFactory factory = new LettuceConnectionFactory(RedisServer.shared().host(),
				RedisServer.shared().port());
		assertServes(this.runner.withBean(LettuceConnectionFactory.class, () -> factory), "redis",
				RedisLockBackend.class, () -> new RedisLockBackend(factory, RETENTION, "ours"));
	}

	@Test
	@UsesServer("redis")
	void redlock() {
		try (RedisServers servers = RedisServers.start(3)) {
			List<RedisURI> nodes = servers.uris().stream().map(RedisURI::create).toList();
			assertServes(this.runner.withPropertyValues("lock.redlock.nodes=" + String.join(",", servers.uris())),
					"redlock", RedlockBackend.class,
					() -> new RedlockBackend(
							new RedlockSettings(nodes, 2, TIMEOUT, Duration.ofMinutes(1), true, false, "declared"),
							null));
		}
	}

	@Test
	@UsesServer("h2")
	void jdbc() {
		DataSource database = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.build();
		assertServes(this.runner.withBean(DataSource.class, () -> database).withInitializer(OwnTables.only("lock")),
				"jdbc", JdbcLockBackend.class, () -> new JdbcLockBackend(database, RETENTION, TIMEOUT));
	}

	@Test
	@UsesServer("etcd")
	void etcd() {
		String endpoint = EtcdServer.shared().endpoint();
		try (Client client = EtcdLockBackend.clientBuilder(TIMEOUT).endpoints(endpoint).build()) {
			assertServes(this.runner, "etcd", EtcdLockBackend.class,
					() -> new EtcdLockBackend(client, TIMEOUT, endpoint));
		}
	}

	private static <B extends LockBackend> void assertServes(ApplicationContextRunner application, String name,
			Class<B> type, Supplier<B> backend) {
		application.withBean("own", type, backend)
			.withPropertyValues("lock.efficiency.backend=" + name, "lock.correctness.backend=" + name)
			.run((context) -> {
				assertThat(context).hasSingleBean(type);
				assertThat(context.getBean(LockBackends.class).correctness()).isSameAs(context.getBean("own"));
				long token = context.getBean(LockTemplate.class)
					.execute(LockRequest.of("key").withMode(LockMode.CORRECTNESS),
							(lease) -> lease.fencingToken().value());
				assertThat(token).isPositive();
			});
	}

}
