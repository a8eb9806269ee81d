package org.lockspring.redis;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.backend.StoredLock;
import org.lockspring.testing.RedisCluster;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

@Tag("slow")
@UsesServer("redis")
class ClusterListingTests {

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void listHasTheLocksOnBothSidesOfAMigration(String client) throws Exception {
		try (RedisCluster cluster = RedisCluster.start()) {
			// These names share a slot
			String moved = "shop:{key}moved}";
			String left = "shop:{key}";
			RedisServer from = cluster.nodeOf(left);
			RedisServer to = cluster.nodes().get((cluster.nodes().indexOf(from) + 1) % cluster.nodes().size());
			from.command("SET", moved, "alice");
			from.command("SET", left, "bob");
			cluster.command("HSET", "shop:{no lock}", "field", "value");
			String slot = String.valueOf(from.command("CLUSTER", "KEYSLOT", left));
			to.command("CLUSTER", "SETSLOT", slot, "IMPORTING", String.valueOf(from.command("CLUSTER", "MYID")));
			from.command("CLUSTER", "SETSLOT", slot, "MIGRATING", String.valueOf(to.command("CLUSTER", "MYID")));
			from.command("MIGRATE", to.host(), String.valueOf(to.port()), moved, "0", "60000");

			assertThat(list(cluster, client)).extracting(StoredLock::name, StoredLock::owner)
				.contains(tuple(moved, "alice"), tuple(left, "bob"))
				.hasSize(2);
		}
	}

	private static List<StoredLock> list(RedisCluster cluster, String client) throws Exception {
		RedisClusterConfiguration nodes = new RedisClusterConfiguration(
				cluster.nodes().stream().map(RedisServer::toString).toList());
		RedisConnectionFactory connections = client.equals("lettuce") ? new LettuceConnectionFactory(nodes)
				: new JedisConnectionFactory(nodes);
		((Lifecycle) connections).start();
		try (RedisLockBackend backend = new RedisLockBackend(connections, Duration.ofDays(7), "cluster")) {
			return backend.findAll("shop:{", 10);
		}
		finally {
			((DisposableBean) connections).destroy();
		}
	}

}
