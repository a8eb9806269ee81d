package org.lockspring.redis;

import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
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

/** A migration that has begun and does not end. */
@Tag("slow")
@UsesServer("redis")
class SlotMigrationTests {

	private static final String NAME = "shop:{key}";

	private final RedisCluster cluster = RedisCluster.start();

	private final RedisServer from = this.cluster.nodeOf(NAME);

	private final RedisServer to = this.cluster.nodes()
		.get((this.cluster.nodes().indexOf(this.from) + 1) % this.cluster.nodes().size());

	@AfterEach
	void close() {
		this.cluster.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void listHasTheLocksOnBothSidesOfAMigration(String client) throws Exception {
		// These names share a slot
		String moved = NAME + "moved}";
		this.from.command("SET", moved, "alice");
		this.from.command("SET", NAME, "bob");
		this.cluster.command("HSET", "shop:{no lock}", "field", "value");
		beginMigration();
		this.from.command("MIGRATE", this.to.host(), String.valueOf(this.to.port()), moved, "0", "60000");

		withBackend(client,
				(backend) -> assertThat(backend.findAll("shop:{", 10)).extracting(StoredLock::name, StoredLock::owner)
					.contains(tuple(moved, "alice"), tuple(NAME, "bob"))
					.hasSize(2));
	}

	/** The scripts run, because all their keys are there, and then empty one of them. */
	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void writerIsNotedAndTheLastReaderFreesTheLock(String client) throws Exception {
		withBackend(client, (backend) -> {
			LockEntry first = Entries.granted(backend, attempt(true));
			LockEntry last = Entries.granted(backend, attempt(true));
			this.from.command("ZADD", NAME + ":readers", "1", "expired");
			this.from.command("ZADD", NAME + ":writers", "1", "expired");
			beginMigration();

			LockAttempt writer = attempt(false);
			backend.reserve(writer).toCompletableFuture().join();
			assertThat(this.from.command("ZRANGE", NAME + ":writers", "0", "-1"))
				.hasToString("[" + writer.owner() + "]");

			assertThat(first.release().toCompletableFuture().join()).isEqualTo(Ownership.HELD);
			assertThat(Entries.ifFree(backend, writer)).isEmpty();
			assertThat(last.release().toCompletableFuture().join()).isEqualTo(Ownership.HELD);
			assertThat(this.from.command("KEYS", "*")).hasToString("[" + NAME + ":writers]");
			assertThat(Entries.ifFree(backend, writer)).isPresent();
		});
	}

	private static LockAttempt attempt(boolean shared) {
		return new LockAttempt(NAME, UUID.randomUUID().toString(), LockMode.EFFICIENCY, LongTtl.VALUE, "'key'", shared);
	}

	private void beginMigration() {
		String slot = String.valueOf(this.from.command("CLUSTER", "KEYSLOT", NAME));
		this.to.command("CLUSTER", "SETSLOT", slot, "IMPORTING", String.valueOf(this.from.command("CLUSTER", "MYID")));
		this.from.command("CLUSTER", "SETSLOT", slot, "MIGRATING", String.valueOf(this.to.command("CLUSTER", "MYID")));
	}

	private void withBackend(String client, Consumer<RedisLockBackend> steps) throws Exception {
		RedisClusterConfiguration nodes = new RedisClusterConfiguration(
				this.cluster.nodes().stream().map(RedisServer::toString).toList());
		RedisConnectionFactory connections = client.equals("lettuce") ? new LettuceConnectionFactory(nodes)
				: new JedisConnectionFactory(nodes);
		((Lifecycle) connections).start();
		try (RedisLockBackend backend = new RedisLockBackend(connections, Duration.ofDays(7), "cluster")) {
			steps.accept(backend);
		}
		finally {
			((DisposableBean) connections).destroy();
		}
	}

}
