package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.SslOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DefaultEventLoopGroupProvider;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.internal.LibraryTimer;
import org.lockspring.internal.Timeouts;
import org.lockspring.internal.report.OutageLog;
import org.lockspring.redis.RedlockNode.Connection;

import org.springframework.core.NestedExceptionUtils;

/**
 * The independent servers. Each new connection checks that its server is a master with
 * one vote, and that all its clients use the same servers.
 */
final class RedlockNodes {

	private static final Log logger = LogFactory.getLog(RedlockNodes.class);

	private static final Duration LEAST_CONNECT_TIMEOUT = Duration.ofSeconds(2);

	private final RedlockSettings settings;

	/**
	 * The timeout for a new connection and its check. Much longer than that of a request,
	 * because a server that seems to be down at the first start begins a quarantine.
	 */
	private final Duration connectTimeout;

	/** With a single thread, no request passes from one thread to another. */
	private final ClientResources resources = ClientResources.builder()
		.eventLoopGroupProvider(new DefaultEventLoopGroupProvider(1))
		.build();

	private final RedisClient client = RedisClient.create(this.resources);

	private final List<RedlockNode> nodes;

	/** The last answer of each server that passed the check. */
	private final Map<RedlockNode, JoinAnswer> joined = new ConcurrentHashMap<>();

	/** The servers whose last request failed. */
	private final Set<RedlockNode> failing = new HashSet<>();

	/** Requests end on the event loop, so each of its rare lines gets a thread. */
	private final OutageLog outage = new OutageLog("Redlock servers", System::nanoTime, LibraryTimer::execute);

	/** Is -1 until all servers have been checked, so that none begins an epoch before. */
	private volatile long quarantine = -1;

	RedlockNodes(RedlockSettings settings, @Nullable SslOptions ssl) {
		this.settings = settings;
		this.connectTimeout = (settings.nodeTimeout().compareTo(LEAST_CONNECT_TIMEOUT) > 0) ? settings.nodeTimeout()
				: LEAST_CONNECT_TIMEOUT;
		// Each round has a timer. The client's own would end a longer node timeout
		// early, and hide that a server is silent
		this.client.setOptions(ClientOptions.builder()
			.timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build())
			.autoReconnect(false)
			.disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
			.socketOptions(SocketOptions.builder().connectTimeout(this.connectTimeout).keepAlive(true).build())
			.sslOptions((ssl != null) ? ssl : SslOptions.create())
			.build());
		this.nodes = settings.nodes()
			.stream()
			.map((uri) -> RedisURI.builder(uri).withTimeout(this.connectTimeout).build())
			.map((uri) -> new RedlockNode(this, this.client, uri))
			.toList();
	}

	/**
	 * Connect to all servers that are up.
	 * @throws InvalidLockDefinitionException if the servers cannot serve as configured
	 */
	void join() {
		List<CompletableFuture<Connection>> connections = this.nodes.stream().map(RedlockNode::connection).toList();
		await(connections, this.connectTimeout.multipliedBy(2));
		List<String> missing = new ArrayList<>();
		for (int i = 0; i < connections.size(); i++) {
			Throwable failure = connections.get(i)
				.<@Nullable Throwable>handle((connection, ex) -> ex)
				.getNow(new TimeoutException());
			if (failure != null) {
				if (NestedExceptionUtils.getMostSpecificCause(failure) instanceof InvalidLockDefinitionException ex) {
					close();
					throw ex;
				}
				missing.add(this.nodes.get(i).address() + ": " + RedisFailure.describe(failure));
			}
		}
		boolean allNew = missing.isEmpty() && this.joined.values().stream().noneMatch(JoinAnswer::known);
		long first = (this.settings.bootstrap() && allNew) ? 0 : this.settings.quarantine().toMillis();
		await(this.nodes.stream()
			.filter(this.joined::containsKey)
			.map((node) -> node.connection().thenCompose((connection) -> join(node, connection.redis(), first)))
			.toList(), this.connectTimeout);
		this.quarantine = this.settings.quarantine().toMillis();
		report(missing);
	}

	private static void await(List<? extends CompletableFuture<?>> futures, Duration timeout) {
		Timeouts.await(CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new)), timeout);
	}

	private void report(List<String> missing) {
		int quorum = this.settings.quorum();
		int size = this.nodes.size();
		logger.info(
				"Redlock over %s, quorum %d: works with %d of %d down, and with %d that lost their data. If more servers lose their data, it relies on the quarantine of %s"
					.formatted(this.nodes.stream().map(RedlockNode::address).collect(Collectors.joining(", ")), quorum,
							size - quorum, size, this.settings.survivesForgetting(), this.settings.quarantine()));
		if (!missing.isEmpty()) {
			logger.warn("%d of %d Redlock servers respond, %d are needed. %s".formatted(size - missing.size(), size,
					quorum, String.join("; ", missing)));
		}
	}

	/** Check the server behind a new connection and return its run id. */
	CompletableFuture<String> admit(RedlockNode node, StatefulRedisConnection<String, String> redis) {
		return Timeouts.limit(join(node, redis, this.quarantine), this.connectTimeout)
			.thenApply((answer) -> check(node, answer));
	}

	private synchronized String check(RedlockNode node, JoinAnswer answer) {
		if (!answer.role().equals("master")) {
			throw refusal("%s is a replica, which repeats the vote of another server".formatted(node.address()),
					"Configure only independent masters");
		}
		if (!answer.nodes().equals(this.settings.fingerprint())) {
			throw refusal(
					"%s serves clients with other settings (servers/quorum): '%s' there, '%s' here. Quorums of different lists may have no server in common"
						.formatted(node.address(), answer.nodes(), this.settings.fingerprint()),
					"Configure the same servers in the same way in every application. To change the list, stop all applications and delete the key '%s' from every server"
						.formatted(this.settings.stateKey()));
		}
		this.joined.forEach((other, known) -> {
			if (other != node && known.runId().equals(answer.runId())) {
				throw refusal("%s and %s are one server, which would have two votes".formatted(other.address(),
						node.address()), "Configure each server once");
			}
		});
		this.joined.put(node, answer);
		return answer.runId();
	}

	private static InvalidLockDefinitionException refusal(String problem, String remedy) {
		InvalidLockDefinitionException refusal = new InvalidLockDefinitionException("lock.redlock.nodes", problem,
				remedy);
		logger.warn(refusal.getMessage());
		return refusal;
	}

	private CompletableFuture<JoinAnswer> join(RedlockNode node, StatefulRedisConnection<String, String> redis,
			long quarantineMillis) {
		return node
			.run(redis, RedlockScript.JOIN, new String[] { this.settings.stateKey() }, Long.toString(quarantineMillis),
					this.settings.fingerprint())
			.thenApply((answer) -> new JoinAnswer(answer.split(" ", 4)));
	}

	List<RedlockNode> all() {
		return this.nodes;
	}

	/**
	 * Process the end of a request. Logs an outage while the failure of one more server
	 * would prevent all acquisitions.
	 */
	synchronized void answered(RedlockNode node, boolean success) {
		int size = this.nodes.size();
		int critical = Math.max(size - this.settings.quorum(), 1);
		if (success) {
			this.failing.remove(node);
		}
		else {
			this.failing.add(node);
		}
		if (this.failing.size() < critical) {
			this.outage.succeeded();
		}
		else if (!success && this.failing.size() == critical) {
			this.outage.failed(logger, "failed requests",
					"%d of %d Redlock servers are failing, and %d are needed: if one more fails, no lock is granted"
						.formatted(this.failing.size(), size, this.settings.quorum()));
		}
	}

	void close() {
		this.client.shutdown(Duration.ZERO, Duration.ofSeconds(1));
		var unused = this.resources.shutdown(0, 1, TimeUnit.SECONDS);
	}

	/** The answer of {@link RedlockScript#JOIN}. */
	private record JoinAnswer(String runId, String role, boolean known, String nodes) {

		JoinAnswer(String[] words) {
			this(words[0], words[1], words[2].equals("known"), words[3]);
		}

	}

}
