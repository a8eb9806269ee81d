package org.lockspring.outage;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.core.LockTemplate;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisCluster;
import org.lockspring.testing.RedisSentinel;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.RespConnection;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ApplicationContext;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Lettuce's setups and topologies, and what a recovery means for the application. */
@Tag("slow")
@UsesServer("redis")
class LettuceOutageTests extends LettuceFixture {

	@ParameterizedTest
	@EnumSource(names = { "PLAIN", "POOLED", "UNSHARED", "REPLICA_READS" })
	void locksLeaveASilentConnectionAndCloseTheirOwn(Setup setup) {
		RedisServer server = closeAtTheEnd(RedisServer.start());
		FaultProxy relay = closeAtTheEnd(FaultProxy.to(server));
		LettuceConnectionFactory factory = factory(setup, relay.port());
		RedisLockBackend backend = backend(factory);
		LockTemplate locks = locks(backend);
		for (int i = 0; i < 2; i++) {
			relay.silence();
			assertThat(recover(locks)).isBetween(1, 3);
		}
		try (RespConnection observer = server.connect(TIMEOUT)) {
			observer.command("SELECT", "3");
			Object entries = locks.execute("job", (lease) -> observer.command("EXISTS", name("job")));
			assertThat(entries).isEqualTo(1L);
		}
		relay.heal();
		locks.close();
		backend.close();
		await().untilAsserted(() -> assertThat(relay.connections()).isOne());
	}

	@ParameterizedTest
	@EnumSource(names = { "PLAIN", "POOLED" })
	void locksLeaveAFormerMasterAlsoOnTheirOwnConnection(Setup setup) {
		RedisServers servers = closeAtTheEnd(RedisServers.start(3));
		FaultProxy relay = servers.proxy(0);
		LockTemplate locks = locks(backend(factory(setup, relay.port())));
		for (int i = 0; i < 2; i++) {
			if (i > 0) {
				relay.silence();
				recover(locks);
			}
			failOver(relay, servers.server(i), servers.server(i + 1));
			assertThat(recover(locks)).isPositive();
		}
	}

	/** A thread that connects holds that lock, and waits for an event loop. */
	@ParameterizedTest
	@EnumSource(names = { "PLAIN", "POOLED", "VALIDATED" })
	void eventLoopDoesNotWaitForTheFactorysLock(Setup setup) {
		FaultProxy relay = closeAtTheEnd(FaultProxy.to(RedisServer.shared()));
		LettuceConnectionFactory factory = factory(setup, relay.port(),
				(client) -> client.commandTimeout(Duration.ofSeconds(20)));
		RedisLockBackend backend = backend(factory);
		Entries.granted(backend, attempt("holder"));
		Lock lock = (Lock) ReflectionTestUtils.getField(factory, "lock");
		try (RedisConnection application = factory.getConnection()) {
			relay.onlyRequestsWith(name("job")).holdRequests();
			// A second request follows the response to this one
			CompletableFuture<Acquisition> rival = backend.acquire(attempt("rival")).toCompletableFuture();
			lock.lock();
			try {
				relay.releaseRequests();
				assertThat(application.ping()).isEqualTo("PONG");
			}
			finally {
				lock.unlock();
			}
			assertThat(rival.join()).isInstanceOf(Acquisition.Busy.class);
		}
	}

	@Test
	void applicationKeepsItsConnectionAndCanRestartItsFactory() {
		FaultProxy relay = closeAtTheEnd(FaultProxy.to(RedisServer.shared()));
		LettuceConnectionFactory factory = factory(Setup.PLAIN, relay.port());
		LockTemplate locks = locks(backend(factory));
		try (RedisConnection kept = factory.getConnection()) {
			relay.silence();
			recover(locks);
			relay.heal();
			assertThat(kept.ping()).isEqualTo("PONG");
		}
		factory.stop();
		factory.start();
		assertThat(recover(locks)).isZero();
	}

	@Test
	@Tag("alone")
	void pausedServerGetsFewNewConnectionsAndKeepsTheOldOne() {
		RedisServer server = closeAtTheEnd(RedisServer.start());
		FaultProxy relay = closeAtTheEnd(FaultProxy.to(server));
		LettuceConnectionFactory factory = factory(Setup.PLAIN, relay.port());
		RedisLockBackend backend = backend(factory);
		LockTemplate locks = locks(backend);
		try (RedisConnection kept = factory.getConnection()) {
			server.pause();
			List<CompletableFuture<?>> requests = Stream
				.<CompletableFuture<?>>generate(() -> backend.raiseToken(name("job"), 1).toCompletableFuture())
				.limit(200)
				.toList();
			await().until(() -> requests.stream().allMatch(CompletableFuture::isDone) && relay.accepted() > 1);
			server.resume();
			assertThat(recover(locks)).isZero();
			await().untilAsserted(() -> assertThat(relay.connections()).isOne());
			assertThat(relay.accepted()).isEqualTo(2);
			assertThat(kept.ping()).isEqualTo("PONG");
		}
	}

	@Test
	void sentinelReplacesAFrozenMaster() {
		RedisSentinel sentinel = closeAtTheEnd(RedisSentinel.start());
		assertFollows(sentinel.master(), sentinel.replica(),
				start(List.of(Redis.class), "spring.data.redis.sentinel.master=" + RedisSentinel.MASTER_NAME,
						"spring.data.redis.sentinel.nodes=" + sentinel.sentinel()));
	}

	@Test
	void clusterReplacesAFrozenMaster() {
		RedisCluster cluster = closeAtTheEnd(RedisCluster.start());
		assertFollows(cluster.nodeOf(name("job")), closeAtTheEnd(cluster.startReplicaFor(name("job"))), start(
				List.of(Redis.class),
				"spring.data.redis.cluster.nodes=" + StringUtils.collectionToCommaDelimitedString(cluster.nodes())));
	}

	private void assertFollows(RedisServer master, RedisServer replica, ApplicationContext instance) {
		LockTemplate locks = instance.getBean(LockTemplate.class);
		recover(locks);
		try (LockLease job = locks.acquireDetached(LockRequest.of("job"))) {
			await().until(() -> !((List<?>) replica.command("KEYS", name("job"))).isEmpty());
			master.pause();
			closeAtTheEnd(master::kill);
			// Sentinel disconnects the clients of the server that it promotes
			await().ignoreException(UncheckedIOException.class).until(() -> replica.info("role").equals("master"));
			long start = System.nanoTime();
			await().ignoreException(LockUnavailableException.class).until(() -> locks.findHolder("job").isPresent());
			System.out.printf("Mode %s recovered in %.1f s%n", replica.info("redis_mode"),
					(System.nanoTime() - start) / 1e9);
			assertRenewed(locks, job);
		}
	}

}
