package org.lockspring.outage;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.test.TestingServer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

@Tag("slow")
class SilentStoreTests {

	@Nested
	@UsesServer("mongodb")
	class Mongo extends SilentConnectionContract {

		@Override
		ConfigurableApplicationContext instance() {
			return start(List.of(MongoConnection.class), "uri=mongodb://127.0.0.1:" + relay(MongoServer.shared().port())
					+ "/silent?directConnection=true&maxIdleTimeMS=10000");
		}

		@Override
		String advice() {
			return "maxIdleTimeMS=10000";
		}

	}

	@Nested
	@UsesServer("etcd")
	class Etcd extends SilentConnectionContract {

		@Override
		ConfigurableApplicationContext instance() {
			return start(List.of(), "lock.etcd.endpoints=http://127.0.0.1:" + relay(EtcdServer.shared().port()));
		}

		/** After a failed attempt, calls fail at once instead of timing out. */
		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void handshakeWithoutAResponseIsAbandoned(boolean afterFailedAttempt) {
			LockTemplate locks = instance().getBean(LockTemplate.class);
			recover(locks);
			int port = EtcdServer.shared().port();
			FaultProxy relay = this.relays.get(port);
			if (afterFailedAttempt) {
				relay.retarget(FreePorts.next());
				cutAndAwaitAttempts(relay, 2);
			}
			relay.blackhole();
			relay.retarget(port);
			cutAndAwaitAttempts(relay, 1);
			relay.silence();
			await().ignoreException(LockUnavailableException.class)
				.until(() -> locks.execute(UUID.randomUUID().toString(), LockLease::isValid));
		}

		private void cutAndAwaitAttempts(FaultProxy relay, int attempts) {
			int before = relay.accepted();
			relay.cutAll();
			await().until(() -> relay.accepted() >= before + attempts);
		}

		/** gRPC sends no ping before 10 s have passed. */
		@Override
		int allowedFailures() {
			return 9;
		}

	}

	@Nested
	@Tag("alone")
	@UsesServer("zookeeper")
	class ZooKeeper extends SilentConnectionContract {

		private final TestingServer server;

		ZooKeeper() throws Exception {
			this.server = closeAtTheEnd(new TestingServer(FreePorts.next()));
		}

		@Override
		ConfigurableApplicationContext instance() {
			return start(List.of(), "lock.zookeeper.connect-string=127.0.0.1:" + relay(this.server.getPort()));
		}

		@Test
		void serverThatPausesCausesNoReconnect() {
			ConfigurableApplicationContext instance = instance();
			LockTemplate locks = instance.getBean(LockTemplate.class);
			recover(locks);
			List<ConnectionState> changes = new CopyOnWriteArrayList<>();
			instance.getBean(CuratorFramework.class)
				.getConnectionStateListenable()
				.addListener((client, state) -> changes.add(state));
			FaultProxy relay = this.relays.get(this.server.getPort());
			relay.blackhole();
			await().during(Duration.ofMillis(2500)).until(() -> relay.accepted() > 1);
			relay.heal();
			recover(locks);
			await().until(() -> relay.connections() == 1);
			assertThat(changes).doesNotContain(ConnectionState.SUSPENDED);
		}

		/**
		 * The client of a single server pauses for a random 1 to 2 s before it
		 * reconnects. After a lost probe, the default session does not always leave that
		 * much.
		 */
		@Test
		void holderKeepsItsLockAlthoughAProbeGetsNoResponse() {
			LockTemplate locks = start(List.of(), "lock.zookeeper.session-timeout=24s",
					"lock.zookeeper.connect-string=127.0.0.1:" + relay(this.server.getPort()))
				.getBean(LockTemplate.class);
			recover(locks);
			FaultProxy relay = this.relays.get(this.server.getPort());
			closeAtTheEnd(relay::heal);
			try (LockLease job = locks.acquireDetached(LockRequest.of("job"))) {
				relay.blackhole();
				await().until(() -> relay.accepted() > 1);
				relay.silence();
				recover(locks);
				assertRenewed(locks, job);
			}
		}

		/** Calls fail at once while the client reconnects. The holder shows a delay. */
		@Override
		int allowedFailures() {
			return Integer.MAX_VALUE;
		}

	}

	static class MongoConnection {

		@Bean
		SimpleMongoClientDatabaseFactory database(Environment environment) {
			return new SimpleMongoClientDatabaseFactory(environment.getProperty("uri"));
		}

	}

}
