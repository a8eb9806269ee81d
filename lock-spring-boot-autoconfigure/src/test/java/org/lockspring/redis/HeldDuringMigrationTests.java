package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.LockEntry.Renewal;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.leader.LeaderElection;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisCluster;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RespConnection;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.script.RedisScript;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Locks that were acquired before a migration which does not end. */
@Tag("slow")
@UsesServer("redis")
class HeldDuringMigrationTests {

	private static final Duration LONGER = LongTtl.VALUE.multipliedBy(3);

	private static final Duration BETWEEN = LongTtl.VALUE.multipliedBy(2);

	/** Each test leaves its slots migrating, so the next one needs others. */
	private static final AtomicInteger keys = new AtomicInteger();

	private static RedisCluster cluster;

	private final String name = "shop:{" + keys.incrementAndGet() + "}";

	private RedisConnectionFactory connections;

	@BeforeAll
	static void startCluster() {
		cluster = RedisCluster.start();
	}

	@AfterAll
	static void stopCluster() {
		cluster.close();
	}

	@AfterEach
	void disconnect() throws Exception {
		((DisposableBean) this.connections).destroy();
		cluster.flush();
	}

	@ParameterizedTest
	@CsvSource({ "lettuce, false, false", "lettuce, true, false", "lettuce, true, true", "jedis, false, false",
			"jedis, true, true" })
	void readersRenewAndRelease(String client, boolean moved, boolean writerWaits) {
		RedisLockBackend backend = backend(client);
		List<LockEntry> readers = List.of(reader(backend), reader(backend));
		if (writerWaits) {
			backend.reserve(attempt(this.name, LockMode.EFFICIENCY, false)).toCompletableFuture().join();
		}
		beginMigration(this.name);
		if (moved) {
			move(this.name);
			move(this.name + ":readers");
		}
		for (LockEntry reader : readers) {
			assertThat(Entries.renew(reader, LONGER)).isEqualTo(Ownership.HELD);
			assertThat(left(this.name)).isGreaterThan(BETWEEN);
			assertThat(reader.release().toCompletableFuture().join()).isEqualTo(Ownership.HELD);
		}
		assertThat(backend.find(this.name)).isNull();
	}

	@ParameterizedTest
	@CsvSource({ "lettuce, ''", "lettuce, :readers", "jedis, ''", "jedis, :readers" })
	void readersRenewWhileTheirKeysAreOnTwoNodes(String client, String moved) {
		RedisLockBackend backend = backend(client);
		LockEntry first = reader(backend);
		LockEntry second = reader(backend);
		LockEntry released = reader(backend);
		released.release().toCompletableFuture().join();
		beginMigration(this.name);
		move(this.name + moved);

		assertThat(Entries.renew(released, LONGER)).isEqualTo(Ownership.EXPIRED);
		assertThat(left(this.name)).isLessThan(BETWEEN);
		assertThat(Entries.renew(first, LONGER)).isEqualTo(Ownership.HELD);
		assertThat(Entries.renew(second, LongTtl.VALUE)).isEqualTo(Ownership.HELD);
		assertThat(left(this.name)).isGreaterThan(BETWEEN);
		assertThat(left(this.name + ":readers")).isGreaterThan(BETWEEN);
		LockAttempt writer = attempt(this.name, LockMode.EFFICIENCY, false);
		assertThat(Entries.ifFree(backend, writer)).isEmpty();

		// An operator removes the lock, which leaves the set of readers behind
		backend.delete(backend.find(this.name)).toCompletableFuture().join();
		assertThat(Entries.renew(first, LONGER)).isEqualTo(Ownership.EXPIRED);
		Entries.granted(backend, writer);
		assertThat(Entries.renew(first, LONGER)).isEqualTo(Ownership.TAKEN);
		assertThat(Entries.renew(released, LONGER)).isEqualTo(Ownership.TAKEN);
		assertThat(left(this.name)).isLessThan(BETWEEN);
	}

	@Test
	void removedReaderDoesNotMistakeTheEntryOfANewGroupForItsOwn() {
		LockCommands commands = new LockCommands(connect("jedis")) {

			@Override
			<T> CompletableFuture<T> evaluate(String name, RedisScript<T> script, boolean known, int count,
					byte[][] keysAndArgs) {
				if (script.equals(ReaderScript.RENEW_ENTRY)) {
					// What the first reader of the next group does to the set
					String readers = HeldDuringMigrationTests.this.name + ":readers";
					cluster.command("ZADD", readers, "9999999999999", "next");
					cluster.command("ZREMRANGEBYRANK", readers, "0", "0");
				}
				return super.evaluate(name, script, known, count, keysAndArgs);
			}

		};
		SharedEntry reader = (SharedEntry) reader(new RedisLockBackend(this.connections, LONGER, "cluster"));
		beginMigration(this.name);
		move(this.name);
		assertThat(Entries.renew(new SharedEntry(commands, reader.channels(), reader.attempt()), LONGER))
			.isEqualTo(Ownership.EXPIRED);
	}

	@Test
	void newReadersAndTokensAreRefusedAndAReaderOnTwoNodesStays() {
		RedisLockBackend backend = backend("lettuce");
		LockEntry reader = reader(backend);
		beginMigration(this.name);
		move(this.name);
		var release = reader.release();
		assertThat(List.of(backend.acquire(attempt(this.name, LockMode.EFFICIENCY, true)),
				backend.acquire(attempt(this.name + "free}", LockMode.CORRECTNESS, false))))
			.map((answer) -> answer.toCompletableFuture().join())
			.hasOnlyElementsOfType(Acquisition.Refused.class);
		assertThat(release).failsWithin(Duration.ofMinutes(1)).withThrowableThat().withMessageContaining("TRYAGAIN");
	}

	/** Its pauses would use up a short ttl, with Jedis also that of other slots. */
	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void batchOnTwoNodesIsNotRepeated(String client) {
		RedisLockBackend backend = backend(client);
		List<String> names = List.of(this.name, this.name + "same slot}");
		List<Renewal> batch = names.stream()
			.map((each) -> new Renewal(Entries.granted(backend, attempt(each, LockMode.CORRECTNESS, false)), LONGER))
			.toList();
		beginMigration(this.name);
		move(this.name);
		cluster.nodes().forEach((node) -> node.command("CONFIG", "RESETSTAT"));

		assertThat(backend.renewAll(batch)).map((answer) -> answer.toCompletableFuture().join())
			.containsOnly(Ownership.HELD);
		assertThat(names).allSatisfy((each) -> assertThat(left(each)).isGreaterThan(BETWEEN));
		assertThat(cluster.nodes()).map((node) -> String.valueOf(node.command("INFO", "errorstats")))
			.anyMatch((errors) -> errors.lines().anyMatch("errorstat_TRYAGAIN:count=1"::equals));
		assertThat(backend.renewalBatchSize()).isGreaterThan(1);
	}

	@ParameterizedTest
	@CsvSource({ "lettuce, false", "lettuce, true", "jedis, false", "jedis, true" })
	void exclusiveLocksPermitsNamedLocksAndLeadersRenewAndRelease(String client, boolean moved) {
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
			.withPropertyValues(LongTtl.PROPERTY, "lock.namespace=shop")
			.withBean(RedisConnectionFactory.class, () -> connect(client))
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				LockRequest permit = request().withPermits(2);
				List<LockLease> leases = Stream.of(request(), request().withMode(LockMode.CORRECTNESS), permit, permit)
					.map(locks::acquireDetached)
					.toList();
				NamedLocks named = context.getBean(NamedLocks.class);
				String document = request().key();
				named.acquire(document, "alice", LongTtl.VALUE);
				LeaderElection election = new LeaderElection(request().withMode(LockMode.CORRECTNESS), locks, context);
				election.start();
				await().until(election::isLeader);
				List<String> entries = entries();
				assertThat(entries).hasSize(6);
				entries.forEach(HeldDuringMigrationTests::beginMigration);
				if (moved) {
					entries.forEach(HeldDuringMigrationTests::move);
				}

				leases.forEach((lease) -> lease.extend(LONGER));
				named.extend(document, "alice", LONGER);
				election.execute((lease) -> {
					lease.extend(LONGER);
					return true;
				});
				assertThat(entries).allSatisfy((entry) -> assertThat(left(entry)).isGreaterThan(BETWEEN));

				leases.forEach(LockLease::release);
				named.release(document, "alice");
				election.stop();
				await().untilAsserted(() -> assertThat(entries()).isEmpty());
			});
	}

	private static LockRequest request() {
		return LockRequest.of(String.valueOf(keys.incrementAndGet()));
	}

	private LockEntry reader(RedisLockBackend backend) {
		return Entries.granted(backend, attempt(this.name, LockMode.EFFICIENCY, true));
	}

	private static LockAttempt attempt(String name, LockMode mode, boolean shared) {
		return new LockAttempt(name, UUID.randomUUID().toString(), mode, LongTtl.VALUE, "'key'", shared);
	}

	private RedisLockBackend backend(String client) {
		return new RedisLockBackend(connect(client), Duration.ofDays(7), "cluster");
	}

	private RedisConnectionFactory connect(String client) {
		RedisClusterConfiguration nodes = new RedisClusterConfiguration(
				cluster.nodes().stream().map(RedisServer::toString).toList());
		this.connections = client.equals("lettuce") ? new LettuceConnectionFactory(nodes)
				: new JedisConnectionFactory(nodes);
		((Lifecycle) this.connections).start();
		return this.connections;
	}

	private static List<String> entries() {
		return cluster.nodes()
			.stream()
			.flatMap((node) -> ((List<?>) node.command("KEYS", "shop:{*}")).stream())
			.map(Object::toString)
			.toList();
	}

	private static Duration left(String key) {
		boolean moved = ((List<?>) cluster.nodeOf(key).command("KEYS", key)).isEmpty();
		try (RespConnection node = (moved ? target(key) : cluster.nodeOf(key)).connect(Duration.ofMinutes(1))) {
			node.command("ASKING");
			return Duration.ofMillis((Long) node.command("PTTL", key));
		}
	}

	private static RedisServer target(String key) {
		return cluster.nodes().get((cluster.nodes().indexOf(cluster.nodeOf(key)) + 1) % cluster.nodes().size());
	}

	private static void beginMigration(String key) {
		RedisServer from = cluster.nodeOf(key);
		RedisServer to = target(key);
		String slot = String.valueOf(from.command("CLUSTER", "KEYSLOT", key));
		to.command("CLUSTER", "SETSLOT", slot, "IMPORTING", String.valueOf(from.command("CLUSTER", "MYID")));
		from.command("CLUSTER", "SETSLOT", slot, "MIGRATING", String.valueOf(to.command("CLUSTER", "MYID")));
	}

	private static void move(String key) {
		RedisServer to = target(key);
		assertThat(cluster.nodeOf(key).command("MIGRATE", to.host(), String.valueOf(to.port()), key, "0", "60000"))
			.isEqualTo("OK");
	}

}
