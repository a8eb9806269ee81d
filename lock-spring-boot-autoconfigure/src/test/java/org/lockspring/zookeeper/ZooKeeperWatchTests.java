package org.lockspring.zookeeper;

import java.io.File;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.Version;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockBackend.Subscription;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.TestServers;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The watches of waiting callers, as the server counts them. */
@Tag("slow")
@UsesServer("zookeeper")
class ZooKeeperWatchTests {

	private static final Duration SESSION = Duration.ofSeconds(60);

	private static final LockRequest REQUEST = LockRequest.of("k").withWaitTime(Duration.ofMinutes(1));

	private final AtomicInteger signals = new AtomicInteger();

	/** Curator's test server does not expose its watches. */
	private ZooKeeperServer server;

	private ServerCnxnFactory connections;

	private FaultProxy proxy;

	private ZooKeeperProcess holder;

	/** Behind the proxy. */
	private ZooKeeperProcess waiter;

	private LockLease held;

	@BeforeEach
	void start(@TempDir File data) throws Exception {
		TestServers.started("zookeeper", Version.getVersion() + " (in this JVM)");
		this.server = new ZooKeeperServer(data, data, 3000);
		this.connections = ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
				10);
		this.connections.startup(this.server);
		this.proxy = FaultProxy.to("127.0.0.1", this.connections.getLocalPort());
		this.holder = new ZooKeeperProcess("127.0.0.1:" + this.connections.getLocalPort(), SESSION);
		this.waiter = new ZooKeeperProcess("127.0.0.1:" + this.proxy.port(), SESSION);
		this.held = this.holder.template.acquireDetached(REQUEST);
		// Each Curator client watches the configuration of the ensemble
		await().until(() -> this.server.getZKDatabase().getDataTree().getWatchCount() == 2);
	}

	@AfterEach
	void close() throws Exception {
		this.waiter.close();
		this.holder.close();
		this.proxy.close();
		this.connections.shutdown();
		this.server.getZKDatabase().close();
	}

	@Test
	void grantedWaiterLeavesNoWatch() throws Exception {
		CheckedThread caller = waiting(() -> this.waiter.template.execute(REQUEST, (lease) -> null));
		this.held.close();
		caller.assertSucceeds();
		awaitNoWatches();
	}

	@Test
	void waitersThatTimeOutLeaveNoWatch() {
		for (int i = 0; i < 20; i++) {
			LockRequest request = LockRequest.of("key-" + i).withWaitTime(Duration.ofMillis(50));
			this.holder.template.acquireDetached(request);
			assertThat(this.waiter.template.tryAcquire(request)).isEmpty();
		}
		awaitNoWatches();
	}

	@Test
	void interruptedWaiterLeavesNoWatch() throws Exception {
		CheckedThread caller = waiting(() -> assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.waiter.template.acquire(REQUEST)));
		caller.interrupt();
		caller.assertSucceeds();
		awaitNoWatches();
	}

	@Test
	void subscriptionsThatEndBeforeTheServerAnswersLeaveNoWatch() {
		this.proxy.holdRequests();
		for (int i = 0; i < 20; i++) {
			this.waiter.backend.onRelease(ZooKeeperProcess.NAME, this.signals::incrementAndGet).close();
		}
		this.proxy.releaseRequests();
		awaitNoWatches();
	}

	@Test
	void subscriptionOutlivesOthersOfTheSameName() {
		Subscription remaining = subscribe(this.waiter.backend);
		subscribe(this.waiter.backend).close();
		subscribe(new ZooKeeperLockBackend(this.waiter.client, SESSION)).close();
		awaitRequests();
		assertReleaseIsSignalled();
		remaining.close();
		awaitNoWatches();
	}

	@Test
	void twoSubscriptionsOfOneNameLeaveNoWatch() {
		Subscription first = subscribe(this.waiter.backend);
		Subscription second = subscribe(this.waiter.backend);
		first.close();
		second.close();
		awaitNoWatches();
	}

	@Test
	void waiterThatLosesTheRaceIsNotifiedOfTheNextRelease() {
		try (Subscription subscription = subscribe(this.waiter.backend)) {
			for (int i = 0; i < 3; i++) {
				assertReleaseIsSignalled();
				this.held = this.holder.template.acquireDetached(REQUEST);
				assertBusy();
			}
		}
		awaitNoWatches();
	}

	@Test
	void watchSurvivesAReconnectAndIsRemovedAfterIt() {
		try (Subscription subscription = subscribe(this.waiter.backend)) {
			this.proxy.cutAll();
			awaitRequests();
			await().until(() -> watches() == 1);
		}
		awaitNoWatches();
	}

	@Test
	void reconnectDoesNotRestoreAWatchThatEndedDuringTheOutage() {
		Subscription subscription = subscribe(this.waiter.backend);
		this.proxy.blackhole();
		subscription.close();
		this.proxy.cutAll();
		this.proxy.heal();
		awaitNoWatches();
	}

	@Test
	void watchMovesToTheNextSession() throws Exception {
		try (Subscription subscription = subscribe(this.waiter.backend)) {
			ZooKeeper expired = session();
			expired.getTestable().injectSessionExpiration();
			await().until(() -> !session().equals(expired));
			awaitRequests();
			assertBusy();
			assertReleaseIsSignalled();
		}
		awaitNoWatches();
	}

	@Test
	void watchesOfTheApplicationRemain() throws Exception {
		List<EventType> events = new CopyOnWriteArrayList<>();
		session().exists(ZooKeeperProcess.PATH, recording(events));
		session().addWatch(ZooKeeperProcess.PATH, recording(events), AddWatchMode.PERSISTENT);
		session().addWatch(ZooKeeperProcess.PATH, recording(events), AddWatchMode.PERSISTENT_RECURSIVE);
		session().addWatch(ZooKeeperConnection.PARENT, recording(events), AddWatchMode.PERSISTENT_RECURSIVE);
		int before = watches();
		subscribe(this.waiter.backend).close();
		awaitRequests();
		assertThat(watches()).isEqualTo(before);
		this.held.close();
		await().untilAsserted(() -> assertThat(events).hasSize(4).containsOnly(EventType.NodeDeleted));
	}

	private static Watcher recording(List<EventType> events) {
		return (event) -> events.add(event.getType());
	}

	private ZooKeeper session() throws Exception {
		return this.waiter.client.getZookeeperClient().getZooKeeper();
	}

	private CheckedThread waiting(Runnable call) {
		CheckedThread caller = new CheckedThread(call);
		caller.start();
		await().until(() -> watches() > 0);
		return caller;
	}

	/** Subscribe, and wait until the subscription has taken effect. */
	private Subscription subscribe(LockBackend backend) {
		int before = this.signals.get();
		Subscription subscription = backend.onRelease(ZooKeeperProcess.NAME, this.signals::incrementAndGet);
		await().until(() -> this.signals.get() > before);
		return subscription;
	}

	private void assertBusy() {
		assertThat(this.waiter.backend.acquire(ZooKeeperProcess.attempt(LockMode.EFFICIENCY, LongTtl.VALUE)))
			.succeedsWithin(SESSION)
			.isInstanceOf(Acquisition.Busy.class);
	}

	private void assertReleaseIsSignalled() {
		int before = this.signals.get();
		this.held.close();
		await().until(() -> this.signals.get() > before);
	}

	/** Wait until the server has answered what the waiter has sent so far. */
	private void awaitRequests() {
		await().ignoreExceptions().until(() -> this.waiter.backend.find("absent") == null);
	}

	private void awaitNoWatches() {
		awaitRequests();
		await().untilAsserted(() -> assertThat(watches()).isZero());
	}

	/** Count the watches, without the two of Curator. */
	private int watches() {
		return this.server.getZKDatabase().getDataTree().getWatchCount() - 2;
	}

}
