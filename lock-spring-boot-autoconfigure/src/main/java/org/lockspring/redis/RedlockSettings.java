package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.lettuce.core.RedisURI;
import org.lockspring.InvalidLockDefinitionException;

/**
 * The settings of a {@link RedlockBackend}.
 *
 * @param nodes the servers, at least 3 independent masters. All applications that share
 * locks configure the same servers in the same way
 * @param quorum the number of servers that have to agree, more than half of them
 * @param nodeTimeout the timeout for one server, much shorter than every ttl
 * @param quarantine the time for which a server that may have lost data grants nothing:
 * at least the largest ttl, at least 2 s, and more than the clocks of the servers differ
 * @param bootstrap whether servers without any data grant locks at once if all are new
 * @param confirm whether every acquisition takes a second round. There is then a moment
 * at which the caller owns a quorum, whatever the clocks do
 * @param namespace the prefix that separates the servers' counters from those of other
 * applications
 * @since 0.1.0
 */
public record RedlockSettings(List<RedisURI> nodes, int quorum, Duration nodeTimeout, Duration quarantine,
		boolean bootstrap, boolean confirm, String namespace) {

	private static final int MIN_NODES = 3;

	/**
	 * Create settings.
	 * @param nodes the servers
	 * @param quorum the number of servers that have to agree
	 * @param nodeTimeout the timeout for one server
	 * @param quarantine the time for which a server that may have lost data grants
	 * nothing
	 * @param bootstrap whether servers without any data grant locks at once if all are
	 * new
	 * @param confirm whether every acquisition takes a second round
	 * @param namespace the prefix that separates the servers' counters from those of
	 * other applications
	 * @throws InvalidLockDefinitionException if the servers cannot serve with them
	 */
	public RedlockSettings {
		nodes = List.copyOf(nodes);
		int size = nodes.size();
		check(size >= MIN_NODES, "nodes", size + " are too few: with fewer than 3, no server may fail",
				"Configure 3 or 5 independent servers, or use the backend 'redis' for a single server");
		check(addresses(nodes).distinct().count() == size, "nodes", "a server is named twice",
				"Configure each server once, because it has one vote");
		check(quorum >= majority(size) && quorum <= size, "quorum",
				"%d of %d is not a majority, or exceeds the number of servers".formatted(quorum, size),
				"Set it to a value from %d to %d, or omit it".formatted(majority(size), size));
		check(nodeTimeout.toMillis() >= 1, "node-timeout", nodeTimeout + " is too short",
				"Set it to several round trips, for example 100ms");
		check(quarantine.toSeconds() >= 2, "quarantine", quarantine + " is shorter than 2s",
				"Set it to at least the largest ttl");
	}

	/**
	 * Create settings with a majority as the quorum, a timeout of 100 ms and a quarantine
	 * of one minute.
	 * @param nodes the servers
	 * @param namespace the prefix that separates the servers' counters from those of
	 * other applications
	 */
	public RedlockSettings(List<RedisURI> nodes, String namespace) {
		this(nodes, majority(nodes.size()), Duration.ofMillis(100), Duration.ofMinutes(1), false, false, namespace);
	}

	private static void check(boolean valid, String property, String problem, String remedy) {
		if (!valid) {
			throw new InvalidLockDefinitionException("lock.redlock." + property, problem, remedy);
		}
	}

	/**
	 * Return the smallest number of servers of which two sets always have one in common.
	 */
	static int majority(int nodes) {
		return nodes / 2 + 1;
	}

	/**
	 * Return how many servers can lose their memory at the same time. Two quorums have at
	 * least {@code 2 * quorum - nodes} servers in common, of which one must remember.
	 */
	int survivesForgetting() {
		return 2 * this.quorum - this.nodes.size() - 1;
	}

	String stateKey() {
		return this.namespace + ":redlock";
	}

	/**
	 * Return the text that each server stores and compares, because clients that share
	 * locks must use the same servers.
	 */
	String fingerprint() {
		return addresses(this.nodes).sorted().collect(Collectors.joining(",")) + "/" + this.quorum;
	}

	static String address(RedisURI node) {
		return node.getHost() + ":" + node.getPort();
	}

	private static Stream<String> addresses(List<RedisURI> nodes) {
		return nodes.stream().map(RedlockSettings::address);
	}

}
