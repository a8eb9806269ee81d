package org.lockspring.outage;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import io.lettuce.core.internal.HostAndPort;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.MappingSocketAddressResolver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.LockTemplate;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisCluster;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.RespConnection;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The locks use their own connection only while the application's does not work. */
@Tag("slow")
@UsesServer("redis")
@ExtendWith(OutputCaptureExtension.class)
class SpareConnectionTests extends LettuceFixture {

	/** Longer than the interval of the probes. */
	private static final Duration QUIET = Duration.ofMillis(1500);

	@ParameterizedTest
	@EnumSource(names = { "PLAIN", "POOLED", "VALIDATED" })
	void faultsLeaveNothingBehind(Setup setup) {
		RedisServers servers = closeAtTheEnd(RedisServers.start(3));
		FaultProxy relay = servers.proxy(0);
		LettuceConnectionFactory factory = factory(setup, relay.port());
		LockTemplate locks = locks(backend(factory));
		assertAsAtFirst(locks, factory, relay, servers.server(0));

		relay.silence();
		recover(locks);
		relay.heal();
		assertAsAtFirst(locks, factory, relay, servers.server(0));

		servers.server(0).kill();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> call(locks));
		servers.server(0).restart();
		assertAsAtFirst(locks, factory, relay, servers.server(0));

		failOver(relay, servers.server(0), servers.server(1));
		assertAsAtFirst(locks, factory, relay, servers.server(1));

		// The application's connection wakes up on a replica
		relay.silence();
		relay.retarget(servers.server(2).port());
		servers.server(1).command("REPLICAOF", "127.0.0.1", String.valueOf(servers.server(2).port()));
		recover(locks);
		relay.heal();
		assertAsAtFirst(locks, factory, relay, servers.server(2));

		if (setup == Setup.VALIDATED) {
			relay.silence();
			assertThat(recover(locks)).as("calls that fail after a NAT has forgotten the connection").isZero();
		}
	}

	private void assertAsAtFirst(LockTemplate locks, LettuceConnectionFactory factory, FaultProxy relay,
			RedisServer server) {
		recover(locks);
		await().untilAsserted(() -> assertThat(relay.connections()).as("open connections").isOne());
		try (var application = factory.getConnection(); RespConnection observer = server.connect(TIMEOUT)) {
			assertThat(application.keyCommands().del(new byte[1])).isZero();
			observer.command("SELECT", "3");
			Object entries = locks.execute("job", (lease) -> observer.command("EXISTS", name("job")));
			assertThat(entries).as("entries on the master").isEqualTo(1L);
		}
	}

	@Test
	void locksReturnToAPoolOnlyAfterSeveralProbes(CapturedOutput output) {
		RedisServer server = closeAtTheEnd(RedisServer.start());
		FaultProxy relay = closeAtTheEnd(FaultProxy.to(server));
		LettuceConnectionFactory factory = factory(Setup.UNSHARED, relay.port());
		LockTemplate locks = locks(backend(factory));
		relay.silence();
		recover(locks);
		relay.heal();
		await().during(QUIET.multipliedBy(2)).untilAsserted(() -> assertThat(output).doesNotContain(RETURNED));
		assertAsAtFirst(locks, factory, relay, server);
		assertThat(output).containsOnlyOnce(LEFT).containsOnlyOnce(RETURNED);
	}

	@Test
	void locksFollowAResetAtOnce() {
		RedisServers servers = closeAtTheEnd(RedisServers.start(2));
		FaultProxy relay = servers.proxy(0);
		LettuceConnectionFactory factory = factory(Setup.PLAIN, relay.port());
		LockTemplate locks = locks(backend(factory));
		LockTemplate second = locks(backend(factory(Setup.PLAIN, servers.server(1).port())));
		relay.silence();
		recover(locks);
		relay.retarget(servers.server(1).port());
		second.execute("job", (lease) -> {
			factory.resetConnection();
			return assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> locks.execute("job", (twice) -> true));
		});
		relay.heal();
		await().untilAsserted(() -> assertThat(relay.connections()).isOne());
	}

	@Test
	void probesNeedOnlyTheRightsOfLocksAndEndWithTheOutage(CapturedOutput output) {
		RedisServer server = closeAtTheEnd(RedisServer.start("user locks on >secret resetchannels ~" + this.namespace
				+ ":* +@connection +set +get +del +pexpire +pttl +time +eval +evalsha"));
		FaultProxy relay = closeAtTheEnd(FaultProxy.to(server));
		RedisStandaloneConfiguration address = new RedisStandaloneConfiguration("127.0.0.1", relay.port());
		address.setUsername("locks");
		address.setPassword("secret");
		LockTemplate locks = locks(backend(started(new LettuceConnectionFactory(address,
				LettuceClientConfiguration.builder().commandTimeout(TIMEOUT).build()))));
		relay.silence();
		recover(locks);
		relay.heal();
		await().untilAsserted(() -> assertThat(relay.connections()).isOne());
		assertThat(output).containsOnlyOnce(LEFT).containsOnlyOnce(RETURNED).doesNotContain("tcpUserTimeout");
		String deletions = server.info("cmdstat_del");
		assertThat(deletions).startsWith("calls=");
		await().during(QUIET).untilAsserted(() -> assertThat(server.info("cmdstat_del")).isEqualTo(deletions));
	}

	@Test
	void acquisitionDoesNotOvertakeAReleaseWhenTheLocksReturn(CapturedOutput output) {
		FaultProxy slow = closeAtTheEnd(FaultProxy.to(RedisServer.shared()));
		FaultProxy relay = closeAtTheEnd(FaultProxy.to("127.0.0.1", slow.port()));
		// The release must not time out while it waits for a probe
		RedisLockBackend backend = backend(
				factory(Setup.PLAIN, relay.port(), (client) -> client.commandTimeout(Duration.ofSeconds(4))));
		LockTemplate locks = locks(backend);
		relay.silence();
		recover(locks);
		LockEntry first = Entries.granted(backend, attempt("first"));
		slow.onlyRequestsWith(name("job") + ":free").holdRequests();
		var unused = first.release();
		relay.heal();
		await().untilAsserted(() -> assertThat(output).contains(RETURNED));
		CompletableFuture<Acquisition> second = backend.acquire(attempt("second")).toCompletableFuture();
		// This one uses the application's connection, so it would follow the acquisition
		call(locks);
		slow.releaseRequests();
		assertThat(second.join()).isInstanceOf(Acquisition.Granted.class);
	}

	@Test
	void locksLeaveAConnectionToAFullServerAndReturnWhenItHasMemory(CapturedOutput output) {
		RedisServer server = closeAtTheEnd(RedisServer.start());
		FaultProxy relay = closeAtTheEnd(FaultProxy.to(server));
		LockTemplate locks = locks(backend(factory(Setup.PLAIN, relay.port())));
		server.command("CONFIG", "SET", "maxmemory", "1");
		relay.silence();
		await().ignoreException(LockUnavailableException.class).until(() -> locks.findHolder("job").isEmpty());
		relay.heal();
		await().during(QUIET).untilAsserted(() -> assertThat(output).doesNotContain(RETURNED));
		server.command("CONFIG", "SET", "maxmemory", "0");
		await().untilAsserted(() -> assertThat(relay.connections()).isOne());
	}

	@Test
	void locksOfAClusterReturnOnlyWhenAllNodesWork(CapturedOutput output) {
		RedisCluster cluster = closeAtTheEnd(RedisCluster.start());
		Map<Integer, FaultProxy> relays = cluster.nodes()
			.stream()
			.collect(Collectors.toMap(RedisServer::port, (node) -> closeAtTheEnd(FaultProxy.to(node))));
		ClientResources resources = ClientResources.builder()
			.socketAddressResolver(MappingSocketAddressResolver
				.create((HostAndPort node) -> HostAndPort.of("127.0.0.1", relays.get(node.getPort()).port())))
			.build();
		closeAtTheEnd(() -> resources.shutdown().await());
		LockTemplate locks = locks(backend(started(new LettuceConnectionFactory(
				new RedisClusterConfiguration(
						cluster.nodes().stream().map((node) -> "127.0.0.1:" + node.port()).toList()),
				LettuceClientConfiguration.builder().commandTimeout(TIMEOUT).clientResources(resources).build()))));
		List<String> keys = List.copyOf(IntStream.range(0, 100)
			.mapToObj(String::valueOf)
			.collect(Collectors.toMap((key) -> cluster.nodeOf(name(key)), Function.identity(), (one, other) -> one))
			.values());
		Runnable callAllNodes = () -> keys.forEach((key) -> locks.findHolder(key));
		callAllNodes.run();
		int connections = connections(relays);
		FaultProxy first = relays.get(cluster.nodeOf(name(keys.get(0))).port());
		FaultProxy second = relays.get(cluster.nodeOf(name(keys.get(1))).port());

		first.silence();
		second.silence();
		await().ignoreException(LockUnavailableException.class).untilAsserted(callAllNodes::run);
		first.heal();
		await().during(QUIET).untilAsserted(() -> {
			callAllNodes.run();
			assertThat(output).doesNotContain(RETURNED);
		});
		second.heal();
		await().untilAsserted(() -> assertThat(connections(relays)).isEqualTo(connections));
		callAllNodes.run();
		assertThat(StringUtils.countOccurrencesOf(output.getAll(), LEFT)).isOne();
	}

	private static int connections(Map<Integer, FaultProxy> relays) {
		return relays.values().stream().mapToInt(FaultProxy::connections).sum();
	}

}
