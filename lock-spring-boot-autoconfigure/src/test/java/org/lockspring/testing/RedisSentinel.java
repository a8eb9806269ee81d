package org.lockspring.testing;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A real master with one replica, watched by one sentinel that decides alone.
 */
public final class RedisSentinel implements AutoCloseable {

	/** The name by which the sentinel knows the master. */
	public static final String MASTER_NAME = "mymaster";

	private static final Duration TIMEOUT = Duration.ofSeconds(60);

	/** An hour, in milliseconds. */
	private static final String NEVER = "3600000";

	private final RedisServer first;

	private final RedisServer second;

	private final RedisServer sentinel;

	private RedisSentinel(RedisServer first, RedisServer second, RedisServer sentinel) {
		this.first = first;
		this.second = second;
		this.sentinel = sentinel;
	}

	/**
	 * Start the three servers.
	 * @return a sentinel that knows the replica, which is in sync
	 */
	public static RedisSentinel start() {
		return start((sentinel) -> {
		});
	}

	private static RedisSentinel start(Consumer<RedisServer> settings) {
		RedisServer first = RedisServer.start();
		RedisServer second = RedisServer.start();
		// Not in its configuration, which would undo a promotion at the next restart
		second.command("REPLICAOF", first.host(), String.valueOf(first.port()));
		RedisSentinel started = new RedisSentinel(first, second, watch(first));
		try {
			settings.accept(started.sentinel);
			started.lookOften();
			started.awaitReplica();
			return started;
		}
		catch (RuntimeException ex) {
			started.close();
			throw ex;
		}
	}

	/**
	 * Start the three servers, with a sentinel that changes roles only on demand. It
	 * needs Redis 7.
	 */
	public static RedisSentinel startManual() {
		return start((sentinel) -> {
			sentinel.command("SENTINEL", "SET", MASTER_NAME, "down-after-milliseconds", NEVER, "failover-timeout",
					NEVER);
			sentinel.command("SENTINEL", "DEBUG", "PUBLISH-PERIOD", NEVER, "TILT-TRIGGER", NEVER);
		});
	}

	private static RedisServer watch(RedisServer master) {
		return RedisServer
			.startSentinel(List.of("sentinel monitor " + MASTER_NAME + " " + master.host() + " " + master.port() + " 1",
					"sentinel down-after-milliseconds " + MASTER_NAME + " 1000",
					"sentinel failover-timeout " + MASTER_NAME + " 2000"));
	}

	/**
	 * Start another sentinel for the same master. They find each other after a while.
	 * @return the sentinel, which the caller has to close
	 */
	public RedisServer startAnother() {
		return watch(master());
	}

	private void lookOften() {
		try {
			this.sentinel.command("SENTINEL", "DEBUG", "INFO-PERIOD", "500");
		}
		catch (IllegalStateException ex) {
			// Before Redis 7 it looks every 10 s: a failover only takes longer
		}
	}

	private void awaitReplica() {
		RedisServer replica = replica();
		replica.await(TIMEOUT, () -> replica.info("master_link_status").equals("up"));
		this.sentinel.await(TIMEOUT, () -> {
			String replicas = String.valueOf(this.sentinel.command("SENTINEL", "REPLICAS", MASTER_NAME));
			return replicas.contains("flags, slave,") && replicas.contains("master-link-status, ok");
		});
	}

	/**
	 * Return the server to which clients of the sentinel connect.
	 * @return the master, as the sentinel has it
	 */
	public RedisServer master() {
		Object address = this.sentinel.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", MASTER_NAME);
		String port = String.valueOf(((List<?>) Objects.requireNonNull(address)).get(1));
		return (this.first.port() == Integer.parseInt(port)) ? this.first : this.second;
	}

	/**
	 * Return the other one.
	 * @return the replica
	 */
	public RedisServer replica() {
		return (master() == this.first) ? this.second : this.first;
	}

	/**
	 * Return the sentinel.
	 * @return the server to give to clients, with {@link #MASTER_NAME}
	 */
	public RedisServer sentinel() {
		return this.sentinel;
	}

	/**
	 * Let replica and master change places, both being alive, and wait until the former
	 * master follows.
	 */
	public void failover() {
		promoteReplica();
		awaitReplica();
	}

	/** Make the replica the master, even if the former one does not respond. */
	public void promoteReplica() {
		RedisServer next = replica();
		this.sentinel.await(TIMEOUT, () -> {
			// On a busy machine, the sentinel can abort a failover that it has accepted
			String state = String.valueOf(this.sentinel.command("SENTINEL", "MASTER", MASTER_NAME));
			boolean promoted = state.contains("port, " + next.port() + ",");
			if (!promoted && !state.contains("failover_in_progress")) {
				try {
					this.sentinel.command("SENTINEL", "FAILOVER", MASTER_NAME);
				}
				catch (IllegalStateException ex) {
					// NOGOODSLAVE: it has not heard from the replica lately
				}
			}
			return promoted;
		});
		awaitMaster(next);
	}

	/** Let a {@linkplain #startManual manual} sentinel reconfigure the former master. */
	public void demoteFormerMaster() {
		// It waits for four of these periods
		this.sentinel.command("SENTINEL", "DEBUG", "PUBLISH-PERIOD", "100");
		awaitReplica();
		this.sentinel.command("SENTINEL", "DEBUG", "PUBLISH-PERIOD", NEVER);
	}

	/**
	 * Wait until a server has become master, for example after the other was killed.
	 * @param server the master to be
	 */
	public void awaitMaster(RedisServer server) {
		this.sentinel.await(TIMEOUT, () -> master() == server);
		server.await(TIMEOUT, () -> server.info("role").equals("master"));
	}

	@Override
	public void close() {
		Stream.of(this.sentinel, this.second, this.first).forEach(RedisServer::close);
	}

}
