package org.lockspring.zookeeper;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.utils.ZKPaths;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.function.ThrowingFunction;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Sends requests in the current session of Curator's client.
 */
final class ZooKeeperConnection {

	/** The parent of all nodes, so that no other node remains of a lock. */
	static final String PARENT = "/lock";

	private static final Pattern ESCAPED = Pattern.compile("~([0-9A-F]{4})");

	private final CuratorFramework client;

	private final Duration timeout;

	private @Nullable ZooKeeperSession session;

	ZooKeeperConnection(CuratorFramework client, Duration timeout) {
		this.client = client;
		this.timeout = timeout;
	}

	/** Wait until the client is connected, but not longer than the time-out. */
	void awaitConnected() {
		try {
			this.client.blockUntilConnected((int) this.timeout.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Return the current session. Curator begins another one when a session has ended.
	 */
	synchronized ZooKeeperSession session() {
		ZooKeeper zooKeeper = ThrowingSupplier.of(this.client.getZookeeperClient()::getZooKeeper).get();
		if (this.session == null || !this.session.isOf(zooKeeper)) {
			this.session = new ZooKeeperSession(zooKeeper, this.timeout,
					this.client.getZookeeperClient()::getCurrentConnectionString);
		}
		return this.session;
	}

	synchronized void rest() {
		if (this.session != null) {
			this.session.rest();
		}
	}

	/**
	 * Send requests for a lock and wait for the answers. Without a connection, this
	 * method sends nothing: the client would queue the requests until nobody waits for
	 * them.
	 * @param action what the requests do with the lock, for the message of a failure
	 */
	<T> CompletionStage<T> carryOut(LockAttempt attempt, String action,
			ThrowingFunction<ZooKeeperSession, T> requests) {
		try {
			ZooKeeperSession current = session();
			if (!current.isConnected()) {
				throw new KeeperException.ConnectionLossException();
			}
			return CompletableFuture.completedFuture(requests.applyWithException(current));
		}
		catch (Exception ex) {
			return CompletableFuture.failedFuture((ex instanceof LockUnavailableException) ? ex
					: failure(ex, "Lock %s could not be %s".formatted(attempt.description(), action)));
		}
	}

	LockUnavailableException failure(Exception ex, String problem) {
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(ex);
		String reason = (cause instanceof TimeoutException) ? "no response in time (lock.zookeeper.timeout)"
				: String.valueOf(cause.getMessage());
		boolean refused = cause instanceof KeeperException.NoAuthException
				|| cause instanceof KeeperException.AuthFailedException
				|| cause instanceof KeeperException.InvalidACLException;
		return new LockUnavailableException("%s: the request to ZooKeeper at %s failed: %s. %s".formatted(problem,
				this.client.getZookeeperClient().getCurrentConnectionString(), reason,
				refused ? "Set lock.zookeeper.user and lock.zookeeper.password to those that created " + PARENT
						+ ", or let its ACL grant create, read and delete" : "Check lock.zookeeper.* and the servers"),
				ex, !refused);
	}

	/**
	 * Return the path of a lock's node. Characters that ZooKeeper does not allow in a
	 * path become {@code ~} and four hexadecimal digits. So does {@code ~} itself: two
	 * names never share a path.
	 */
	String path(String name) {
		String node = name.chars()
			.mapToObj((c) -> (c > ' ' && c < '~' && c != '/') ? Character.toString(c) : "~%04X".formatted(c))
			.collect(Collectors.joining());
		return ZKPaths.fixForNamespace(this.client.getNamespace(), PARENT + "/" + node);
	}

	/** Return the name of the lock whose node has a path. */
	static String name(String path) {
		return ESCAPED.matcher(path.substring(path.lastIndexOf('/') + 1))
			.replaceAll((found) -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(found.group(1), 16))));
	}

}
