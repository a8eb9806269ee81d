package org.lockspring.redis;

import java.time.Duration;

import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;

/**
 * Lets a Cluster's client find the present masters. A refresh waits twice for a frozen
 * node: for the socket's connect timeout, and then for the timeout in the addresses of
 * the known nodes. Only the refresh reads that one, so it can be shortened meanwhile.
 */
final class ClusterTopology {

	private ClusterTopology() {
	}

	/** Blocks, and throws if no node responds. */
	static void refresh(RedisClusterClient client, Duration configuredTimeout) {
		if (!configuredTimeout.equals(RedisURI.DEFAULT_TIMEOUT_DURATION)) {
			client.refreshPartitions();
			return;
		}
		setTimeout(client, LettuceRequests.LIMIT);
		try {
			client.refreshPartitions();
		}
		finally {
			setTimeout(client, configuredTimeout);
		}
	}

	private static void setTimeout(RedisClusterClient client, Duration timeout) {
		for (RedisClusterNode node : client.getPartitions()) {
			// A copy, because a node can have one of the configured addresses
			node.setUri(RedisURI.builder(node.getUri()).withTimeout(timeout).build());
		}
	}

}
