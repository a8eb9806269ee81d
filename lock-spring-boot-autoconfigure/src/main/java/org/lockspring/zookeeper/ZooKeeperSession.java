package org.lockspring.zookeeper;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.internal.LibraryTimer;
import org.lockspring.internal.Timeouts;

/**
 * One session of ZooKeeper's client. Its nodes end with it. ZooKeeper carries out the
 * requests of a session in the order in which they were sent, and none after the session
 * has ended. So a lock can read its node and then delete it, without deleting the node of
 * the next holder.
 */
final class ZooKeeperSession {

	/** The smallest pause between two contacts, in milliseconds. */
	private static final int MIN_PAUSE = 200;

	private final ZooKeeper zooKeeper;

	private final Duration timeout;

	/** When the latest request was sent that the leader has answered. */
	private final AtomicLong contactAt = new AtomicLong(System.nanoTime() - Duration.ofDays(1).toNanos());

	/** {@code null} after {@link #rest()}. */
	private volatile @Nullable Future<?> heartbeat;

	private final Supplier<String> address;

	private final AtomicBoolean checking = new AtomicBoolean();

	private Future<?> lastBeat = CompletableFuture.allOf();

	ZooKeeperSession(ZooKeeper zooKeeper, Duration timeout, Supplier<String> address) {
		this.address = address;
		this.zooKeeper = zooKeeper;
		this.timeout = timeout;
		keepContact();
	}

	boolean isOf(ZooKeeper other) {
		return this.zooKeeper.equals(other);
	}

	boolean isConnected() {
		return this.zooKeeper.getState().isConnected();
	}

	/**
	 * Return how long the servers keep the session of a crashed process. The time is zero
	 * before the first connection.
	 */
	Duration sessionTimeout() {
		return Duration.ofMillis(this.zooKeeper.getSessionTimeout());
	}

	/**
	 * Return how long the session certainly lives, in nanoseconds: two thirds of its
	 * time-out from the latest contact. A server reports its clients to the leader only
	 * twice in a tick, and a session lasts for at least two ticks.
	 */
	long remaining() {
		return this.contactAt.get() + sessionTimeout().toNanos() / 3 * 2 - System.nanoTime();
	}

	/**
	 * Ask the leader for an answer six times per session time-out. The renewals of a long
	 * ttl come too seldom to show that the session lives.
	 */
	private synchronized void keepContact() {
		rest();
		boolean overdue = !this.lastBeat.isDone();
		if (overdue && isConnected() && this.checking.compareAndSet(false, true)) {
			LibraryTimer.execute(this::checkConnection);
		}
		if (isConnected()) {
			this.lastBeat = sync().toCompletableFuture();
		}
		if (this.zooKeeper.getState().isAlive()) {
			// After a reconnect, the holders have little time left
			long pause = (overdue || !isConnected()) ? MIN_PAUSE
					: Math.max(MIN_PAUSE, this.zooKeeper.getSessionTimeout() / 6);
			this.heartbeat = LibraryTimer.schedule(TimeUnit.MILLISECONDS.toNanos(pause), this::beat);
		}
	}

	private void checkConnection() {
		try {
			SilentConnection.closeIfSilent(this.zooKeeper, this.address.get(), this.timeout);
		}
		finally {
			this.checking.set(false);
		}
	}

	private synchronized void beat() {
		if (this.heartbeat != null) {
			keepContact();
		}
	}

	/** Send no heartbeats until the next node is created. */
	synchronized void rest() {
		Future<?> next = this.heartbeat;
		this.heartbeat = null;
		if (next != null) {
			next.cancel(false);
		}
	}

	/**
	 * Ask the leader. When the answer arrives, a read finds the results of all earlier
	 * requests. Otherwise, the server that is asked to read may lag behind.
	 */
	CompletionStage<Void> sync() {
		long sentAt = System.nanoTime();
		CompletableFuture<Void> answer = new CompletableFuture<>();
		this.zooKeeper.sync(ZooKeeperConnection.PARENT, (rc, path, context) -> complete(answer, rc, path, null, null),
				null);
		return answer.thenRun(() -> contact(sentAt));
	}

	private void contact(long sentAt) {
		this.contactAt.accumulateAndGet(sentAt, (a, b) -> (a - b > 0) ? a : b);
	}

	/**
	 * Create a node that ends with the session.
	 * @return the id of the transaction
	 */
	long create(String path, String owner, List<ACL> acl) throws KeeperException {
		if (this.heartbeat == null) {
			keepContact();
		}
		long sentAt = System.nanoTime();
		CompletableFuture<Stat> answer = new CompletableFuture<>();
		this.zooKeeper.create(path, bytes(owner), acl, CreateMode.EPHEMERAL,
				(rc, node, context, name, stat) -> complete(answer, rc, path, stat, null), null);
		Stat created = await(answer);
		contact(sentAt);
		return created.getCzxid();
	}

	/**
	 * Find out whether an owner has created a node in this session. The node of an
	 * earlier session may remain for a while, but it does not belong to the owner any
	 * more.
	 */
	Node read(String path, String owner) throws KeeperException {
		CompletableFuture<Node> answer = new CompletableFuture<>();
		this.zooKeeper.getData(path, false, (rc, node, context, data, stat) -> {
			boolean ours = stat != null && stat.getEphemeralOwner() == this.zooKeeper.getSessionId()
					&& Arrays.equals(data, bytes(owner));
			// A node that we may not read is not ours
			complete(answer, (rc == Code.NOAUTH.intValue()) ? 0 : rc, path,
					ours ? new Node(Ownership.HELD, stat.getCzxid(), owner) : new Node(Ownership.TAKEN, 0, text(data)),
					new Node(Ownership.EXPIRED, 0, null));
		}, null);
		return await(answer);
	}

	/**
	 * Read the nodes of all sessions whose paths begin with a prefix.
	 */
	List<StoredLock> readAll(String prefix, int limit) throws KeeperException {
		String parent = prefix.substring(0, prefix.lastIndexOf('/'));
		CompletableFuture<List<String>> children = new CompletableFuture<>();
		await(sync());
		this.zooKeeper.getChildren(parent, false,
				(rc, node, context, names) -> complete(children, rc, parent, names, List.of()), null);
		List<CompletableFuture<Optional<StoredLock>>> answers = await(children).stream()
			.map((name) -> parent + "/" + name)
			.filter((path) -> path.startsWith(prefix))
			.limit(limit)
			.map(this::readAny)
			.toList();
		List<StoredLock> locks = new ArrayList<>();
		for (CompletableFuture<Optional<StoredLock>> answer : answers) {
			await(answer).ifPresent(locks::add);
		}
		return locks;
	}

	/** Read the node of any session, which may have been deleted. */
	CompletableFuture<Optional<StoredLock>> readAny(String path) {
		CompletableFuture<Optional<StoredLock>> answer = new CompletableFuture<>();
		this.zooKeeper.getData(path, false, (rc, node, context, data, stat) -> complete(answer, rc, path,
				(data != null) ? Optional.of(new StoredLock(ZooKeeperConnection.name(path),
						new String(data, StandardCharsets.UTF_8), stat.getCzxid(), null)) : Optional.empty(),
				Optional.empty()), null);
		return answer;
	}

	/**
	 * Delete a node if an owner has created it in this session. No two threads may do
	 * this for one owner at the same time: the second deletion could hit the node of the
	 * next holder.
	 * @return the state of the node before
	 */
	Ownership delete(String path, String owner) throws KeeperException {
		Ownership found = read(path, owner).ownership();
		if (found != Ownership.HELD) {
			return found;
		}
		CompletableFuture<Ownership> answer = new CompletableFuture<>();
		this.zooKeeper.delete(path, -1,
				(rc, node, context) -> complete(answer, rc, path, Ownership.HELD, Ownership.EXPIRED), null);
		return await(answer);
	}

	/**
	 * Watch a node until it is deleted. An absent node gets no watch.
	 * <p>
	 * The server can only {@linkplain #unwatch remove} all watches of one type that a
	 * session has on a node, including those of the application. This is a child watch,
	 * because an application has no use for that type: an ephemeral node has no children.
	 * @param response receives the result of the request
	 */
	void watch(String path, Watcher watcher, Consumer<Code> response) {
		this.zooKeeper.getChildren(path, watcher, (rc, node, context, names) -> response.accept(Code.get(rc)), null);
	}

	/**
	 * Remove the child watches of a node. {@code removeWatches} would remove a single
	 * watcher, but only from the client. If the request fails, the server's watches end
	 * with the connection.
	 */
	void unwatch(String path) {
		this.zooKeeper.removeAllWatches(path, Watcher.WatcherType.Children, true, (rc, node, context) -> {
		}, null);
	}

	private static @Nullable String text(byte @Nullable [] data) {
		return (data != null) ? new String(data, StandardCharsets.UTF_8) : null;
	}

	private static byte[] bytes(String owner) {
		return owner.getBytes(StandardCharsets.UTF_8);
	}

	/**
	 * Complete an answer.
	 * @param ifAbsent the answer if there is no such node; {@code null} if that is a
	 * failure
	 */
	private static <T> void complete(CompletableFuture<T> answer, int rc, String path, @Nullable T value,
			@Nullable T ifAbsent) {
		if (rc == Code.OK.intValue()) {
			answer.complete(value);
		}
		else if (rc == Code.NONODE.intValue() && ifAbsent != null) {
			answer.complete(ifAbsent);
		}
		else {
			answer.completeExceptionally(KeeperException.create(Code.get(rc), path));
		}
	}

	/** Wait for an answer, but not longer than the time-out. */
	<T> T await(CompletionStage<T> answer) throws KeeperException {
		try {
			return Timeouts.join(answer.toCompletableFuture(), this.timeout);
		}
		catch (CompletionException ex) {
			if (ex.getCause() instanceof KeeperException cause) {
				throw cause;
			}
			throw ex;
		}
	}

	/**
	 * The node of a lock.
	 *
	 * @param ownership whether the node exists, and whether it is ours
	 * @param czxid the id of the transaction that created our node
	 * @param owner the owner of the node; {@code null} if we may not read it
	 */
	record Node(Ownership ownership, long czxid, @Nullable String owner) {

	}

}
