package org.lockspring.outage;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import io.lettuce.core.internal.HostAndPort;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisSentinel;
import org.lockspring.testing.RedisServer;

import static org.awaitility.Awaitility.await;

/**
 * A master and its replicas, each behind a relay. Clients find the master through a
 * Sentinel, or by an address that moves with each failover. Roles change only on demand.
 */
final class FailoverServers implements AutoCloseable {

	/** {@code null} if clients use the address. */
	private final RedisSentinel sentinel;

	private final Map<RedisServer, FaultProxy> relays = new LinkedHashMap<>();

	private final Deque<RedisServer> replicas = new ArrayDeque<>();

	private final Deque<RedisServer> frozen = new ArrayDeque<>();

	private final Deque<RedisServer> woken = new ArrayDeque<>();

	private volatile RedisServer master;

	private FailoverServers(RedisSentinel sentinel, RedisServer master, List<RedisServer> replicas) {
		this.sentinel = sentinel;
		this.master = master;
		this.replicas.addAll(replicas);
		Stream.concat(Stream.of(master), replicas.stream())
			.forEach((server) -> this.relays.put(server, FaultProxy.to(server)));
		// Redis does this only now and then, when its client is still sending
		relays().forEach((relay) -> relay.resetAfter("QUIT"));
	}

	static FailoverServers withSentinel() {
		RedisSentinel sentinel = RedisSentinel.startManual();
		return new FailoverServers(sentinel, sentinel.master(), List.of(sentinel.replica()));
	}

	static FailoverServers withAddress(int replicas) {
		FailoverServers servers = new FailoverServers(null, RedisServer.start(),
				Stream.generate(RedisServer::start).limit(replicas).toList());
		servers.replicas.forEach(servers::follow);
		return servers;
	}

	RedisServer master() {
		return this.master;
	}

	RedisServer sentinel() {
		return this.sentinel.sentinel();
	}

	/** Return the servers that execute writes. */
	List<RedisServer> writable() {
		return Stream.concat(Stream.of(this.master), this.woken.stream()).toList();
	}

	List<RedisServer> all() {
		return List.copyOf(this.relays.keySet());
	}

	List<FaultProxy> relays() {
		return List.copyOf(this.relays.values());
	}

	/** Lead a client to a relay, as a name server would. */
	HostAndPort resolve(HostAndPort address) {
		return this.relays.entrySet()
			.stream()
			.filter((relay) -> (this.sentinel != null) ? relay.getKey().port() == address.getPort()
					: relay.getKey().equals(this.master))
			.map((relay) -> HostAndPort.of(relay.getValue().host(), relay.getValue().port()))
			.findFirst()
			.orElse(address);
	}

	void freeze() {
		awaitReplica();
		this.master.pause();
		this.frozen.add(promote());
	}

	void wake() {
		this.frozen.element().resume();
		this.woken.add(this.frozen.remove());
	}

	void demote() {
		demote(this.woken.remove());
	}

	/**
	 * Let the master and a replica change places.
	 * @param meanwhile runs right before the demotion
	 */
	void switchOver(Runnable meanwhile) {
		awaitReplica();
		RedisServer former = promote();
		meanwhile.run();
		demote(former);
	}

	private void awaitReplica() {
		await().until(() -> this.replicas.element().info("master_link_status").equals("up"));
	}

	/** Return the former master. */
	private RedisServer promote() {
		RedisServer former = this.master;
		RedisServer next = this.replicas.remove();
		if (this.sentinel != null) {
			this.sentinel.promoteReplica();
		}
		else {
			next.command("REPLICAOF", "NO", "ONE");
		}
		this.master = next;
		this.replicas.forEach(this::follow);
		return former;
	}

	/** Sentinel closes the server's connections, and a change of the address does not. */
	private void demote(RedisServer former) {
		if (this.sentinel != null) {
			this.sentinel.demoteFormerMaster();
		}
		else {
			follow(former);
		}
		this.replicas.add(former);
	}

	private void follow(RedisServer replica) {
		replica.command("REPLICAOF", this.master.host(), String.valueOf(this.master.port()));
	}

	@Override
	public void close() {
		this.relays.values().forEach(FaultProxy::close);
		if (this.sentinel != null) {
			this.sentinel.close();
		}
		else {
			all().forEach(RedisServer::close);
		}
	}

}
