package org.lockspring.zookeeper;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.test.TestingCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The member of an ensemble to which a holder is connected stops responding to it. */
@Tag("slow")
@Tag("alone")
@UsesServer("zookeeper")
class SilentMemberTests {

	private static final int HOLDERS = 12;

	private final List<ZooKeeperProcess> processes = new ArrayList<>();

	private final List<FaultProxy> relays = new ArrayList<>();

	@Test
	void holdersKeepTheirLocks() throws Exception {
		try (TestingCluster cluster = ZooKeeperProcess.cluster()) {
			cluster.start();
			try {
				List<LockLease> leases = new ArrayList<>();
				AtomicInteger reconnects = new AtomicInteger();
				for (int i = 0; i < HOLDERS; i++) {
					ZooKeeperProcess process = connect(cluster);
					leases.add(process.template
						.acquireDetached(LockRequest.of("job" + i).withWaitTime(Duration.ofMinutes(1))));
					process.client.getConnectionStateListenable()
						.addListener((client, state) -> reconnects
							.addAndGet((state == ConnectionState.RECONNECTED) ? 1 : 0));
				}
				this.relays.stream().filter((relay) -> relay.connections() > 0).forEach(FaultProxy::blackhole);
				await().until(() -> reconnects.get() >= HOLDERS || !leases.stream().allMatch(LockLease::isValid));
				await().during(Duration.ofSeconds(1))
					.atMost(Duration.ofSeconds(10))
					.untilAsserted(() -> assertThat(leases).allMatch(LockLease::isValid));
			}
			finally {
				this.relays.forEach(FaultProxy::heal);
				this.processes.forEach(ZooKeeperProcess::close);
				this.relays.forEach(FaultProxy::close);
			}
		}
	}

	/** Each holder has its own relays, and the default session timeout. */
	private ZooKeeperProcess connect(TestingCluster cluster) {
		List<FaultProxy> own = cluster.getInstances()
			.stream()
			.map((member) -> FaultProxy.to("127.0.0.1", member.getPort()))
			.toList();
		this.relays.addAll(own);
		CuratorFramework client = CuratorFrameworkFactory.builder()
			.connectString(own.stream().map((relay) -> "127.0.0.1:" + relay.port()).collect(Collectors.joining(",")))
			// It would replace the relays with the members' addresses
			.ensembleTracker(false)
			.sessionTimeoutMs(15_000)
			.retryPolicy(new RetryOneTime(100))
			.build();
		client.start();
		ZooKeeperProcess process = new ZooKeeperProcess(client);
		this.processes.add(process);
		return process;
	}

}
