package org.lockspring.redis;

import java.time.Duration;
import java.util.Set;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.testing.RedisCluster;
import org.lockspring.testing.RedisSentinel;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.SteppedClock;
import org.lockspring.testing.UsesServer;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

/** A real server brings every assumption into every state. */
@UsesServer("redis")
class RedisAssumptionsTests {

	private final SteppedClock clock = new SteppedClock();

	private final RedisServer server = SteppedClock.isAvailable()
			? RedisServer.start(this.clock, "repl-diskless-sync yes") : RedisServer.start("repl-diskless-sync yes");

	private LettuceConnectionFactory connections;

	private RedisAssumptions assumptions;

	@BeforeEach
	void connect() {
		this.connections = Connections.lettuce(this.server);
		this.assumptions = new RedisAssumptions(this.connections, new KeylessCommands(this.connections));
	}

	@AfterEach
	void close() {
		this.connections.destroy();
		this.server.close();
	}

	@Test
	void evictionPolicyDecidesWhetherEntriesStay() {
		this.server.command("CONFIG", "SET", "maxmemory", "100mb");
		for (LockMode mode : LockMode.values()) {
			this.server.command("CONFIG", "SET", "maxmemory-policy", "volatile-lru");
			Assumption broken = find(mode, "evict");
			assertThat(broken.finding()).isEqualTo(Finding.VIOLATED);
			assertThat(broken.evidence()).contains("volatile-lru", "104857600");
			assertThat(broken.remedy()).startsWith("redis-cli CONFIG SET maxmemory-policy noeviction");
			this.server.command("CONFIG", "SET", "maxmemory-policy", "noeviction");
			assertThat(find(mode, "evict").finding()).isEqualTo(Finding.HOLDS);
		}
	}

	@Test
	void persistenceDecidesWhetherCountersSurvive() {
		assertThat(find(LockMode.CORRECTNESS, "counters").finding()).isEqualTo(Finding.VIOLATED);
		assertThat(find(LockMode.EFFICIENCY, "restart"))
			.satisfies((assumption) -> assertThat(assumption.finding()).isEqualTo(Finding.UNCHECKED))
			.satisfies((assumption) -> assertThat(assumption.evidence()).isEqualTo("appendonly is no"));
		this.server.command("CONFIG", "SET", "appendonly", "yes");
		this.server.command("CONFIG", "SET", "appendfsync", "everysec");
		assertThat(find(LockMode.CORRECTNESS, "counters")).isEqualTo(find(LockMode.CORRECTNESS, "counters")
			.withEvidence(null, "appendonly is yes, appendfsync is everysec"));
		this.server.command("CONFIG", "SET", "appendfsync", "always");
		assertThat(find(LockMode.CORRECTNESS, "counters").finding()).isEqualTo(Finding.HOLDS);
	}

	@Test
	void clockThatStepsBackIsReportedUntilItHasReachedItsFormerTime() {
		assumeThat(SteppedClock.isAvailable()).as("a C compiler").isTrue();
		assertThat(find(LockMode.CORRECTNESS, "clock").finding()).isEqualTo(Finding.HOLDS);
		this.clock.step(Duration.ofMinutes(-2));
		for (int i = 0; i < 2; i++) {
			assertThat(find(LockMode.CORRECTNESS, "clock")).satisfies((assumption) -> {
				assertThat(assumption.finding()).isEqualTo(Finding.VIOLATED);
				assertThat(assumption.evidence()).contains("stepped back").containsPattern("catches up in PT(1M5|2M)");
			});
		}
		this.clock.step(Duration.ofSeconds(1));
		assertThat(find(LockMode.CORRECTNESS, "clock").finding()).isEqualTo(Finding.HOLDS);
	}

	@Test
	void replicaThatIsNotReadyLacksEntries() {
		assertThat(find(LockMode.EFFICIENCY, "fail over").evidence()).isEqualTo("no replica is connected");
		this.server.command("CONFIG", "SET", "repl-diskless-sync-delay", "60");
		try (RedisServer replica = RedisServer.start("replicaof 127.0.0.1 " + this.server.port())) {
			await().until(() -> find(LockMode.EFFICIENCY, "fail over").finding() == Finding.VIOLATED);
			this.server.command("CONFIG", "SET", "repl-diskless-sync-delay", "0");
			await().until(() -> {
				Assumption replicated = find(LockMode.EFFICIENCY, "fail over");
				return replicated.evidence().contains("state=online") && replicated.finding() == Finding.UNCHECKED;
			});
		}
	}

	@Test
	@Tag("slow")
	void replicaThatLagsLacksEntries() {
		try (RedisServer replica = RedisServer.start("replicaof 127.0.0.1 " + this.server.port())) {
			await().until(() -> find(LockMode.CORRECTNESS, "fail over").evidence().contains("state=online"));
			replica.pause();
			await().until(() -> find(LockMode.CORRECTNESS, "fail over").finding() == Finding.VIOLATED);
			replica.resume();
		}
	}

	@Test
	@Tag("slow")
	void assumptionHoldsInAClusterIfItHoldsOnEveryNode() {
		try (RedisCluster cluster = RedisCluster.start("maxmemory 100mb", "appendonly yes", "appendfsync always")) {
			LettuceConnectionFactory nodes = new LettuceConnectionFactory(
					new RedisClusterConfiguration(cluster.nodes().stream().map(RedisServer::toString).toList()));
			nodes.afterPropertiesSet();
			nodes.start();
			try {
				RedisAssumptions all = new RedisAssumptions(nodes, new KeylessCommands(nodes));
				assertThat(all.check(LockMode.CORRECTNESS)).extracting(Assumption::finding)
					.containsExactly(Finding.UNCHECKED, Finding.HOLDS, Finding.HOLDS, Finding.UNCHECKED,
							Finding.UNCHECKED);
				cluster.nodes().get(1).command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
				cluster.nodes().get(2).command("CONFIG", "SET", "appendonly", "no");
				assertThat(all.check(LockMode.CORRECTNESS)).extracting(Assumption::finding)
					.containsExactly(Finding.UNCHECKED, Finding.VIOLATED, Finding.VIOLATED, Finding.UNCHECKED,
							Finding.UNCHECKED);
			}
			finally {
				nodes.destroy();
			}
		}
	}

	@Test
	@Tag("slow")
	void twoSentinelsCannotReplaceTheMasterIfOneOfThemFails() {
		try (RedisSentinel sentinel = RedisSentinel.start(); RedisServer second = sentinel.startAnother()) {
			LettuceConnectionFactory client = new LettuceConnectionFactory(
					new RedisSentinelConfiguration(RedisSentinel.MASTER_NAME, Set.of(sentinel.sentinel().toString())));
			client.afterPropertiesSet();
			client.start();
			this.assumptions = new RedisAssumptions(client, new KeylessCommands(client));
			try {
				await().until(() -> find(LockMode.EFFICIENCY, "Sentinel").evidence().startsWith("2 "));
				assertThat(find(LockMode.EFFICIENCY, "Sentinel").finding()).isEqualTo(Finding.VIOLATED);
				try (RedisServer third = sentinel.startAnother()) {
					await().until(() -> find(LockMode.CORRECTNESS, "Sentinel").finding() == Finding.HOLDS);
				}
				sentinel.sentinel().kill();
				assertThat(find(LockMode.EFFICIENCY, "Sentinel").finding()).isEqualTo(Finding.UNCHECKED);
			}
			finally {
				client.destroy();
			}
		}
	}

	@Test
	void missingPermissionsMakeEverythingUnknown() {
		this.server.command("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-info", "-config", "-time");
		LettuceConnectionFactory limited = Connections.lettuce(this.server, "app", "secret");
		try {
			RedisAssumptions unknown = new RedisAssumptions(limited, new KeylessCommands(limited));
			for (LockMode mode : LockMode.values()) {
				assertThat(unknown.check(mode))
					.allSatisfy((assumption) -> assertThat(assumption.finding()).isEqualTo(Finding.UNCHECKED));
				assertThat(unknown.check(mode)).extracting(Assumption::evidence)
					.anyMatch((evidence) -> evidence.startsWith("INFO failed: NOPERM"));
			}
		}
		finally {
			limited.destroy();
		}
	}

	@Test
	void serverThatIsDownMakesEverythingUnknown() {
		this.server.kill();
		assertThat(this.assumptions.check(LockMode.CORRECTNESS)).hasSize(5)
			.allSatisfy((assumption) -> assertThat(assumption.finding()).isEqualTo(Finding.UNCHECKED));
	}

	private Assumption find(LockMode mode, String words) {
		return this.assumptions.check(mode)
			.stream()
			.filter((assumption) -> assumption.statement().contains(words))
			.findFirst()
			.orElseThrow();
	}

}
