package org.lockspring.zookeeper;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingCluster;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.Version;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.TestServers;

/** A client with a backend and a template, as one process would have them. */
final class ZooKeeperProcess implements AutoCloseable {

	static final String NAME = "app:{k}";

	static final String PATH = "/lock/" + NAME;

	final CuratorFramework client;

	final ZooKeeperLockBackend backend;

	final LockTemplate template;

	ZooKeeperProcess(String connectString, Duration sessionTimeout) {
		this(client(connectString, sessionTimeout));
	}

	ZooKeeperProcess(CuratorFramework client) {
		this.client = client;
		this.backend = new ZooKeeperLockBackend(this.client, Duration.ofSeconds(5));
		this.template = new LockTemplate(this.backend, LongTtl.settings("app"));
	}

	/** With short ticks, so that short sessions are possible. */
	static TestingServer server() throws Exception {
		TestServers.started("zookeeper", Version.getVersion() + " (in this JVM)");
		return new TestingServer(new InstanceSpec(null, FreePorts.next(), -1, -1, true, -1, 200, -1,
				Map.of("maxSessionTimeout", "60000")), true);
	}

	/**
	 * Return three servers that form an ensemble. No client takes the port of one that is
	 * away.
	 */
	static TestingCluster cluster() {
		return new TestingCluster(Stream
			.generate(() -> new InstanceSpec(null, FreePorts.next(), FreePorts.next(), FreePorts.next(), true, -1))
			.limit(3)
			.toArray(InstanceSpec[]::new));
	}

	static CuratorFramework client(String connectString, Duration sessionTimeout) {
		CuratorFramework client = CuratorFrameworkFactory.builder()
			.connectString(connectString)
			.sessionTimeoutMs((int) sessionTimeout.toMillis())
			.connectionTimeoutMs(5000)
			.retryPolicy(new RetryOneTime(100))
			.build();
		client.start();
		return client;
	}

	LockEntry granted(LockAttempt attempt) {
		return Entries.granted(this.backend, attempt);
	}

	/** Try once to acquire the lock with the template. */
	LockLease lease(LockMode mode) {
		return this.template.acquireDetached(LockRequest.of("k").withMode(mode).withAutoRenew(false));
	}

	static LockAttempt attempt(LockMode mode, Duration ttl) {
		return new LockAttempt(NAME, UUID.randomUUID().toString(), mode, ttl, "'k'");
	}

	boolean exists() throws Exception {
		return this.client.checkExists().forPath(PATH) != null;
	}

	@Override
	public void close() {
		this.template.close();
		this.client.close();
	}

}
