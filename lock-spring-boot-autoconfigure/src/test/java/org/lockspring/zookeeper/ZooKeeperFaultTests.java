package org.lockspring.zookeeper;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.TokenCounter;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * One server: sessions that end, requests and replies on their way, a server that is
 * away.
 */
@Tag("slow")
@UsesServer("zookeeper")
class ZooKeeperFaultTests {

	private static final Duration SESSION = Duration.ofSeconds(6);

	private static final Duration LONG = Duration.ofMinutes(1);

	/** Part of every owner, so only the request that creates a node contains it. */
	private static final String INSTANCE = LongTtl.settings("app").instance();

	private TestingServer server;

	private FaultProxy proxy;

	/** Behind the proxy. */
	private ZooKeeperProcess process;

	private ZooKeeperProcess direct;

	@BeforeEach
	void start(TestInfo test) throws Exception {
		// Beside other tests, a short session could expire by accident
		Duration session = test.getTags().contains("alone") ? SESSION : LONG;
		this.server = ZooKeeperProcess.server();
		this.proxy = FaultProxy.to("127.0.0.1", this.server.getPort());
		this.process = new ZooKeeperProcess("127.0.0.1:" + this.proxy.port(), session);
		this.direct = new ZooKeeperProcess(this.server.getConnectString(), session);
		for (ZooKeeperProcess each : new ZooKeeperProcess[] { this.process, this.direct }) {
			each.client.blockUntilConnected(30, TimeUnit.SECONDS);
			each.template.execute("k", (lease) -> null);
		}
	}

	@AfterEach
	void close() throws Exception {
		this.process.close();
		this.direct.close();
		this.proxy.close();
		this.server.close();
	}

	@Test
	@Tag("alone")
	void serverThatLostItsDataIssuesNoTokenTwice() throws Exception {
		for (int i = 0; i < 50; i++) {
			this.process.template.execute("k", (lease) -> null);
		}
		try (TestingServer empty = ZooKeeperProcess.server()) {
			this.proxy.retarget(empty.getPort());
			this.proxy.cutAll();
			await().atMost(SESSION.multipliedBy(5))
				.ignoreExceptionsMatching(
						(ex) -> ex instanceof LockUnavailableException unavailable && unavailable.isRetryable())
				.untilAsserted(() -> assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> this.process.lease(LockMode.CORRECTNESS))
					.withMessageContaining("gone back in time")
					.satisfies((ex) -> assertThat(ex.isRetryable()).isFalse()));
			// The refused entry is released in the meantime
			this.process.template.execute(LockRequest.of("k").withWaitTime(LONG), (lease) -> null);
		}
	}

	@Test
	void uncontendedLockTakesThreeRequestsAndLeavesNothing() throws Exception {
		try (ZooKeeperProcess quiet = new ZooKeeperProcess("127.0.0.1:" + this.proxy.port(), Duration.ofSeconds(60))) {
			quiet.template.execute("k", (lease) -> null);
			int[] requests = new int[1];
			this.process.close();
			this.proxy.only((request) -> {
				requests[0]++;
				return false;
			});
			quiet.template.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS), (lease) -> null);
			assertThat(requests[0]).isLessThanOrEqualTo(3);
			assertThat(this.direct.client.getChildren().forPath(ZooKeeperConnection.PARENT)).isEmpty();
		}
	}

	@ParameterizedTest
	@EnumSource
	void lostReplyIsUnavailableAndTheUnknownGrantIsReleased(LockMode mode) {
		this.proxy.onlyRequestsWith(INSTANCE).cutAfterRequest();
		try {
			// The reply may have come before the cut, and then the release fails and is
			// repeated
			this.process.lease(mode).close();
		}
		catch (LockUnavailableException ex) {
			assertThat(ex.isRetryable()).isTrue();
		}
		await().untilAsserted(() -> assertThat(this.proxy.cut()).isEqualTo(1));
		await().until(() -> !this.direct.exists());
		LockRequest request = LockRequest.of("k").withMode(mode).withWaitTime(LONG);
		this.process.template.execute(request, (lease) -> null);
	}

	@Test
	@Tag("alone")
	void requestThatArrivesLateLeavesNothingBehind() throws Exception {
		this.proxy.onlyRequestsWith(INSTANCE).holdRequests();
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.process.lease(LockMode.CORRECTNESS));
		this.proxy.releaseRequests();
		this.proxy.heal();
		LockRequest request = LockRequest.of("k").withWaitTime(LONG);
		this.direct.template.execute(request, (lease) -> null);
		await().during(Duration.ofSeconds(1)).until(() -> !this.direct.exists());
	}

	@Test
	void releaseThatWasCutOffIsRepeated() throws Exception {
		LockRequest request = LockRequest.of("k").withWaitTime(LONG);
		// Its session outlives the outage
		try (ZooKeeperProcess cutOff = new ZooKeeperProcess("127.0.0.1:" + this.proxy.port(), Duration.ofSeconds(30))) {
			LockLease lease = cutOff.template.acquire(request.withMode(LockMode.CORRECTNESS));
			this.proxy.blackhole();
			lease.close();
			assertThat(this.direct.exists()).isTrue();
			this.proxy.heal();
			await().until(() -> !this.direct.exists());
			cutOff.template.execute(request, (again) -> null);
		}
		this.direct.template.execute(request, (again) -> null);
	}

	@Test
	@Tag("alone")
	void holderThatIsCutOffStopsBeforeItsSessionEnds() throws Exception {
		LockLease lease = this.process.template.acquire(LockRequest.of("k").withMode(LockMode.CORRECTNESS));
		await().during(SESSION).until(lease::isValid);
		this.proxy.blackhole();
		await().pollInterval(Duration.ofMillis(10)).until(() -> {
			boolean ended = !this.direct.exists();
			assertThat(ended && lease.isValid()).isFalse();
			return ended;
		});
		LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withWaitTime(LONG);
		long next = this.direct.template.execute(request, (other) -> other.fencingToken().value());
		assertThat(next).isGreaterThan(lease.fencingToken().value());
		this.proxy.heal();
		lease.close();
	}

	@Test
	@Tag("alone")
	void killedSessionLosesTheLockAndNeverTouchesTheNextOne() throws Exception {
		LockEntry first = this.process.granted(ZooKeeperProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE));
		kill(this.process.client.getZookeeperClient().getZooKeeper());
		await().until(() -> !this.direct.exists());
		LockEntry second = this.direct.granted(ZooKeeperProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE));
		assertThat(second.fencingToken().isNewerThan(first.fencingToken())).isTrue();
		await().ignoreExceptions()
			.untilAsserted(() -> assertThat(Entries.renew(first, LongTtl.VALUE)).isEqualTo(Ownership.TAKEN));
		assertThat(first.release()).isCompletedWithValue(Ownership.TAKEN);
		assertThat(Entries.renew(second, LongTtl.VALUE)).isEqualTo(Ownership.HELD);
		await().until(() -> first.sessionNanos() < 0);
	}

	private void kill(ZooKeeper session) throws Exception {
		CountDownLatch connected = new CountDownLatch(1);
		ZooKeeper same = new ZooKeeper(this.server.getConnectString(), (int) SESSION.toMillis(), (event) -> {
			if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
				connected.countDown();
			}
		}, session.getSessionId(), session.getSessionPasswd());
		assertThat(connected.await(20, TimeUnit.SECONDS)).isTrue();
		same.close();
	}

	@Test
	void nodeOfTheSessionBeforeIsNotAdopted() throws Exception {
		LockAttempt attempt = ZooKeeperProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE);
		// As it looks to a process that has another session by now
		this.direct.client.create()
			.withMode(CreateMode.EPHEMERAL)
			.forPath(ZooKeeperProcess.PATH, attempt.owner().getBytes(StandardCharsets.UTF_8));
		assertThat(Entries.acquire(this.process.backend, attempt)).isInstanceOf(Acquisition.Busy.class);
		long before = this.direct.client.checkExists().forPath(ZooKeeperProcess.PATH).getCzxid();
		this.direct.client.delete().forPath(ZooKeeperProcess.PATH);
		assertThat(this.process.granted(attempt).fencingToken().value()).isGreaterThan(before);
	}

	@Test
	void waiterSurvivesAServerThatStopsMeanwhile() throws Exception {
		LockEntry held = this.direct.granted(ZooKeeperProcess.attempt(LockMode.EFFICIENCY, LongTtl.VALUE));
		LockRequest request = LockRequest.of("k").withWaitTime(LONG);
		CompletableFuture<Long> waiting = CompletableFuture
			.supplyAsync(() -> this.process.template.execute(request, (lease) -> System.nanoTime()));
		this.server.stop();
		await().during(Duration.ofSeconds(1)).until(() -> !waiting.isDone());
		this.server.restart();
		await().ignoreExceptions().until(() -> held.release().toCompletableFuture().join() != null);
		assertThat(waiting).succeedsWithin(LONG);
	}

	@Test
	void stoppedServerIsUnavailableInTime() throws Exception {
		this.server.stop();
		long start = System.nanoTime();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> this.direct.template.acquire("k"))
			.withMessageContainingAll("'k'", this.server.getConnectString());
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(40));
	}

	/** The client makes a new handle then, which has no session until it is connected. */
	@Test
	@Tag("alone")
	void outageLongerThanTheSessionQueuesFewRequestsAndLocksAreGrantedSoonAfterIt() throws Exception {
		try (ZooKeeperProcess shortSession = new ZooKeeperProcess("127.0.0.1:" + this.proxy.port(),
				Duration.ofSeconds(1))) {
			LockAttempt attempt = ZooKeeperProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE);
			await().ignoreExceptions().until(() -> shortSession.granted(attempt) != null);
			this.process.close();
			this.proxy.blackhole();
			Set<ZooKeeper> handles = new HashSet<>();
			await().ignoreExceptions().until(() -> {
				handles.add(shortSession.client.getZookeeperClient().getZooKeeper());
				return handles.size() == 3;
			});
			AtomicLong bytes = new AtomicLong();
			this.proxy.cutAll();
			this.proxy.heal();
			this.proxy.only((request) -> bytes.addAndGet(request.length) < 0);
			LockRequest request = LockRequest.of("k").withWaitTime(LONG);
			shortSession.template.execute(request, (lease) -> null);
			assertThat(bytes).hasValueLessThan(20_000);
		}
	}

	@Test
	void waiterIsWokenByTheRelease() {
		for (int i = 0; i < 10; i++) {
			LockLease held = this.direct.template.acquire("k");
			AtomicInteger signals = new AtomicInteger();
			try (var subscription = this.process.backend.onRelease(ZooKeeperProcess.NAME, signals::incrementAndGet)) {
				LockRequest request = LockRequest.of("k").withWaitTime(LONG);
				CompletableFuture<Void> waiting = CompletableFuture
					.runAsync(() -> this.process.template.execute(request, (lease) -> null));
				held.close();
				waiting.join();
				await().until(() -> signals.get() > 0);
			}
		}
	}

	@Test
	void interruptedWaitersAndManyKeysLeaveNothing() throws Exception {
		LockLease held = this.direct.template.acquire("k");
		for (int i = 0; i < 50; i++) {
			CheckedThread waiter = new CheckedThread(() -> assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> this.process.template.acquire(LockRequest.of("k").withWaitTime(LONG))));
			waiter.start();
			Thread.sleep(i % 10);
			waiter.interrupt();
			waiter.assertSucceeds();
		}
		held.close();
		for (int i = 0; i < 200; i++) {
			this.process.template.execute("key-" + i, (lease) -> null);
		}
		assertThat(this.direct.client.getChildren().forPath(ZooKeeperConnection.PARENT)).isEmpty();
		assertThat(this.direct.client.getChildren().forPath("/")).containsOnly("lock", "zookeeper");
	}

	@Test
	void leaseBelongsToNoThread() throws Exception {
		LockLease lease = this.process.template.acquire("k");
		CompletableFuture.runAsync(lease::close).join();
		assertThat(this.direct.exists()).isFalse();
		AtomicInteger inside = new AtomicInteger();
		LockRequest request = LockRequest.of("k").withWaitTime(LONG);
		ReactiveLockTemplate reactive = new ReactiveLockTemplate(this.process.template);
		// All begin on one thread, and each critical section ends on another
		List<Integer> found = Flux.range(0, 20)
			.flatMap((i) -> reactive.execute(request,
					(held) -> Mono.fromCallable(inside::incrementAndGet)
						.delayElement(Duration.ofMillis(5), Schedulers.parallel())
						.doOnNext((count) -> inside.decrementAndGet())))
			.collectList()
			.block(LONG);
		assertThat(found).hasSize(20).containsOnly(1);
		await().until(() -> !this.direct.exists());
	}

	@Test
	void tokenRisesAlthoughTheParentIsCreatedAnew() throws Exception {
		LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS);
		long last = 0;
		for (int i = 0; i < 5; i++) {
			long token = this.process.template.execute(request, (lease) -> lease.fencingToken().value());
			assertThat(token).isGreaterThan(last);
			last = token;
			this.direct.client.delete().forPath(ZooKeeperConnection.PARENT);
		}
	}

	@Test
	void lockIsKeptUntilMinHoldHasElapsed() {
		Duration hold = Duration.ofMillis(1500);
		long start = System.nanoTime();
		this.process.template.execute(LockRequest.of("k").withMinHold(hold), (lease) -> null);
		LockRequest request = LockRequest.of("k").withWaitTime(LONG);
		this.direct.template.execute(request, (lease) -> null);
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(hold);
	}

	@Test
	void connectionsThatBreakAllTheTimeLoseNoUpdate() throws Exception {
		int rounds = Repetitions.count(15, 40);
		TokenCounter counter = new TokenCounter();
		try (AutoCloseable cutter = counter.disturb(this.proxy::cutAll, Duration.ofMillis(300))) {
			counter.raise(List.of(this.process.template, this.direct.template), rounds, Duration.ofMinutes(2));
		}
		counter.verify(2 * rounds);
	}

}
