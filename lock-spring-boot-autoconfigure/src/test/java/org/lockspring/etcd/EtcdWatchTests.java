package org.lockspring.etcd;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend.Subscription;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The watches of waiting callers and their streams, as the server counts them. */
@Tag("slow")
@UsesServer("etcd")
class EtcdWatchTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final LockRequest REQUEST = LockRequest.of("k").withWaitTime(Duration.ofMinutes(1));

	private final EtcdServer server = EtcdServer.start();

	private final FaultProxy proxy = FaultProxy.to("127.0.0.1", this.server.port());

	private final EtcdProcess holder = new EtcdProcess(TIMEOUT, this.server.endpoint());

	private final EtcdProcess waiter = new EtcdProcess(TIMEOUT, "http://127.0.0.1:" + this.proxy.port());

	private final AtomicInteger signals = new AtomicInteger();

	@AfterEach
	void close() {
		this.holder.close();
		this.waiter.close();
		this.proxy.close();
		this.server.close();
	}

	@Test
	void waitersLeaveNoWatch() throws Exception {
		LockLease held = this.holder.template.acquireDetached(REQUEST);
		CheckedThread granted = new CheckedThread(() -> this.waiter.template.execute(REQUEST, (lease) -> null));
		granted.start();
		awaitWatches(1);
		held.close();
		granted.assertSucceeds();
		this.holder.template.acquireDetached(REQUEST);
		for (int i = 0; i < 10; i++) {
			assertThat(this.waiter.template.tryAcquire(REQUEST.withWaitTime(Duration.ofMillis(100)))).isEmpty();
		}
		awaitWatches(0);
	}

	@Test
	void subscriptionsThatEndBeforeTheServerAnswersLeaveNoWatch() {
		subscribe().close();
		for (int i = 0; i < 20; i++) {
			this.waiter.backend.onRelease(EtcdProcess.NAME, this.signals::incrementAndGet).close();
		}
		// Follows the others on the same connection
		subscribe().close();
		awaitWatches(0);
	}

	@Test
	void subscriptionOutlivesAnotherOfTheSameName() {
		LockLease held = this.holder.template.acquireDetached(REQUEST);
		try (Subscription remaining = subscribe()) {
			subscribe().close();
			awaitWatches(1);
			int before = this.signals.get();
			held.close();
			await().until(() -> this.signals.get() > before);
		}
		awaitWatches(0);
	}

	@Test
	void watchSurvivesAReconnectAndIsRemovedAfterIt() {
		try (Subscription subscription = subscribe()) {
			int before = this.signals.get();
			this.proxy.cutAll();
			await().until(() -> this.signals.get() > before);
			awaitWatches(1);
		}
		awaitWatches(0);
	}

	/** Subscribe, and wait until the subscription has taken effect. */
	private Subscription subscribe() {
		int before = this.signals.get();
		Subscription subscription = this.waiter.backend.onRelease(EtcdProcess.NAME, this.signals::incrementAndGet);
		await().until(() -> this.signals.get() > before);
		return subscription;
	}

	private void awaitWatches(int count) {
		await().untilAsserted(
				() -> assertThat(metrics().lines().filter((line) -> line.startsWith("etcd_debugging_mvcc_watch")))
					.contains("etcd_debugging_mvcc_watcher_total " + count,
							"etcd_debugging_mvcc_watch_stream_total " + count));
	}

	private String metrics() throws IOException {
		try (InputStream metrics = URI.create(this.server.endpoint() + "/metrics").toURL().openStream()) {
			return new String(metrics.readAllBytes(), StandardCharsets.UTF_8);
		}
	}

}
