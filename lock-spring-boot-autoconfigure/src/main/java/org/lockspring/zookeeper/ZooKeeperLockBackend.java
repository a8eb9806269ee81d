package org.lockspring.zookeeper;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.ACL;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.internal.LibraryTimer;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.util.function.ThrowingFunction;

/**
 * Locks on ZooKeeper. Each lock is one ephemeral node. The fencing token is the
 * {@code czxid} of the node: by consensus, it rises with every acquisition. ZooKeeper has
 * no ttl. A crashed process therefore blocks others until its session has ended, whatever
 * the ttl.
 *
 * @since 0.1.0
 */
public final class ZooKeeperLockBackend
		implements LockBackend, AutoCloseable, DisposableBean, BeanFactoryAware, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(ZooKeeperLockBackend.class);

	private static final int MAX_WARNINGS = 100;

	private final CuratorFramework client;

	private final ZooKeeperConnection connection;

	private final ZooKeeperWatches watches = new ZooKeeperWatches();

	private final Reporter reporter = new Reporter();

	/** The ttls that are shorter than the session time-out. */
	private final Set<Duration> reported = ConcurrentHashMap.newKeySet();

	private final AtomicLong newestTransaction = new AtomicLong();

	/** The access rights of the parent node; empty if they are not known. */
	private volatile List<ACL> acl = List.of();

	/** Describes how the transaction ids have fallen; empty if they have not. */
	private volatile String setback = "";

	/**
	 * Create a backend.
	 * @param client a started client; the backend does not close it
	 * @param timeout how long to wait for an answer
	 */
	public ZooKeeperLockBackend(CuratorFramework client, Duration timeout) {
		this.client = client;
		this.connection = new ZooKeeperConnection(client, timeout);
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.reporter.join(beanFactory);
	}

	@Override
	public String name() {
		return "zookeeper";
	}

	@Override
	public boolean supports(LockMode mode) {
		return true;
	}

	@Override
	public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
		this.connection.awaitConnected();
		return this.connection.carryOut(attempt, "acquired", (session) -> {
			warnIfShort(attempt.description(), attempt.ttl(), session);
			String path = this.connection.path(attempt.name());
			long newest = this.newestTransaction.get();
			long czxid;
			try {
				czxid = create(session, path, attempt.owner());
				requireNewer(czxid, newest, attempt);
			}
			catch (KeeperException.NodeExistsException ex) {
				this.watches.restore(session, path);
				// The same owner may have repeated its request
				ZooKeeperSession.Node node = session.read(path, attempt.owner());
				if (node.ownership() != Ownership.HELD) {
					return new Acquisition.Busy(null, node.owner());
				}
				czxid = node.czxid();
			}
			return new Acquisition.Granted(new ZooKeeperEntry(this.connection, session, attempt, czxid));
		});
	}

	private long create(ZooKeeperSession session, String path, String owner) throws Exception {
		try {
			return session.create(path, owner, this.acl);
		}
		catch (KeeperException.InvalidACLException | KeeperException.NoNodeException ex) {
			// This is the first request, or somebody has deleted the parent
			this.acl = createParent();
			return session.create(path, owner, this.acl);
		}
	}

	/**
	 * Create the parent of all locks if it is absent, with the access rights for which
	 * the client is configured.
	 * @return its access rights, which apply to the locks too
	 */
	private List<ACL> createParent() throws Exception {
		if (this.client.checkExists().forPath(ZooKeeperConnection.PARENT) == null) {
			this.client.create().orSetData().creatingParentsIfNeeded().forPath(ZooKeeperConnection.PARENT, new byte[0]);
		}
		return this.client.getACL().forPath(ZooKeeperConnection.PARENT);
	}

	/**
	 * Refuse a token that was issued before. A store that was restored or replaced counts
	 * its transactions again.
	 */
	private void requireNewer(long transaction, long newest, LockAttempt attempt) {
		this.newestTransaction.accumulateAndGet(transaction, Math::max);
		if (transaction < newest && attempt.mode() == LockMode.CORRECTNESS) {
			this.setback = "transaction " + transaction + " came after " + newest;
			throw new LockUnavailableException(
					("Lock %s was not acquired: ZooKeeper has gone back in time (%s), so its tokens repeat. Was its "
							+ "data lost, or restored from a backup? Reset the tokens that the fencing guards have "
							+ "stored, and restart this application")
						.formatted(attempt.description(), this.setback),
					null, false);
		}
	}

	/**
	 * Delete the node if this session has created it. ZooKeeper carries out the requests
	 * of a session in order, and deletes its nodes when it ends.
	 */
	@Override
	public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
		return this.connection.carryOut(attempt, "withdrawn", (session) -> {
			session.await(session.sync());
			session.delete(this.connection.path(attempt.name()), attempt.owner());
			return true;
		});
	}

	/**
	 * Warn of a ttl that is shorter than the session time-out, as soon as the servers
	 * have granted a session.
	 */
	@Override
	public void validate(LockRequest request) {
		Duration ttl = request.ttl();
		if (ttl != null) {
			try {
				ZooKeeperSession session = this.connection.session();
				session.sync().thenRun(() -> warnIfShort(request.description(), ttl, session));
			}
			catch (RuntimeException ex) {
				logger.debug("The session timeout is not known yet", ex);
			}
		}
	}

	private void warnIfShort(String lock, Duration ttl, ZooKeeperSession session) {
		Duration timeout = session.sessionTimeout();
		if (timeout.compareTo(ttl) > 0 && this.reported.size() < MAX_WARNINGS && this.reported.add(ttl)) {
			this.reporter.report(new Report(Risk.LONGER_TTL, false, "zookeeper",
					"if this process crashes, a lock with a ttl of %s stays for the session timeout of %s"
						.formatted(ttl, timeout),
					"Raise the ttl, or lower lock.zookeeper.session-timeout")
				.on("This applies to lock " + lock));
		}
	}

	@Override
	public Subscription onRelease(String name, Runnable listener) {
		return this.watches.subscribe(this.connection.session(), this.connection.path(name), listener);
	}

	@Override
	public List<StoredLock> findAll(String prefix, int limit) {
		return read((session) -> session.readAll(this.connection.path(prefix), limit));
	}

	@Override
	public @Nullable StoredLock find(String name) {
		return read((session) -> {
			session.await(session.sync());
			return session.await(session.readAny(this.connection.path(name)));
		}).orElse(null);
	}

	private <T> T read(ThrowingFunction<ZooKeeperSession, T> request) {
		this.connection.awaitConnected();
		try {
			return request.applyWithException(this.connection.session());
		}
		catch (Exception ex) {
			throw this.connection.failure(ex, "The lock holders cannot be read");
		}
	}

	@Override
	public List<Assumption> assumptions(LockMode mode) {
		Assumption durable = Assumption
			.unchecked("zookeeper-durability",
					"A majority of the ZooKeeper servers keeps on disk what it has acknowledged")
			.withEarlyEnd(mode, "Set forceSync=yes in zoo.cfg");
		Assumption application = Assumption.ofApplication(mode);
		return (mode == LockMode.EFFICIENCY) ? List.of(application, shortSession(), durable)
				: List.of(application,
						Assumption.unchecked("zookeeper-ids",
								"The transaction ids of ZooKeeper never fall: its data is neither lost nor restored")
							.withRisk("tokens repeat, and a stalled holder overwrites newer data",
									"DELETE FROM lock_fence WHERE namespace = 'zookeeper'")
							.withEvidence(this.setback.isEmpty() ? null : Boolean.FALSE, this.setback),
						shortSession(), durable);
	}

	private Assumption shortSession() {
		String remedy = this.reported.stream()
			.min(Comparator.naturalOrder())
			.map((ttl) -> ("Raise these ttls, or set lock.zookeeper.session-timeout=%dms. The servers grant no less than "
					+ "minSessionTimeout in zoo.cfg, by default two ticks")
				.formatted(ttl.toMillis()))
			.orElse("");
		return Assumption.unchecked("zookeeper-session", "The session time-out is not longer than the ttl of any lock")
			.withRisk("a crashed holder blocks others for longer than its ttl", remedy)
			.withEvidence(this.reported.isEmpty(),
					this.reported.isEmpty() ? "" : "it is longer than the ttls " + this.reported);
	}

	/**
	 * Do nothing: this backend owns no threads, and the client belongs to its creator.
	 */
	@Override
	public void close() {
	}

	/**
	 * Stop the heartbeats at once. Otherwise, they end some seconds after the client.
	 */
	@Override
	public void destroy() {
		this.connection.rest();
		LibraryTimer.endIfIdle();
	}

}
