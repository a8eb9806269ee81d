package org.lockspring.redis;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.HandOverLimits;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.OnLoss;
import org.lockspring.core.OnUnavailable;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** A wrapper, for example one that measures requests, keeps all capabilities. */
@UsesServer("redis")
class WrappedBackendTests {

	private static final LockRequest REQUEST = LockRequest.of("k")
		.withMode(LockMode.CORRECTNESS)
		.withWaitTime(Duration.ofSeconds(30));

	private final RedisServer server = RedisServer.start();

	private final RedisDriver.Process process = RedisDriver.LETTUCE.process(this.server.port());

	private final Set<String> called = ConcurrentHashMap.newKeySet();

	private final LockTemplate template = new LockTemplate(wrap(this.process.backend()),
			new LockSettings("app", LongTtl.VALUE, Duration.ZERO, Duration.ofHours(1), OnLoss.FLAG,
					new HandOverLimits(true, 10, Duration.ofMinutes(1)), OnUnavailable.FAIL));

	private LockBackend wrap(LockBackend backend) {
		return (LockBackend) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { LockBackend.class },
				(proxy, method, arguments) -> {
					this.called.add(method.getName());
					try {
						return method.invoke(backend, arguments);
					}
					catch (InvocationTargetException ex) {
						throw ex.getTargetException();
					}
				});
	}

	@AfterEach
	void close() throws Exception {
		this.template.close();
		this.process.close();
		this.server.close();
	}

	@Test
	void lockIsHandedOverToTheNextThread() {
		LockLease held = this.template.acquire(REQUEST);
		CheckedThread waiting = waiter();
		await().until(() -> this.template.locks().size() == 2);
		held.close();
		waiting.assertSucceeds();
		assertThat(this.called).contains("handOver");
	}

	@Test
	void waiterIsWokenByTheReleaseOfAnotherProcess() throws Exception {
		try (RedisDriver.Process other = RedisDriver.LETTUCE.process(this.server.port())) {
			LockTemplate there = new LockTemplate(other.backend(), LongTtl.settings("app"));
			LockLease held = there.acquire(REQUEST);
			CheckedThread waiting = waiter();
			await().until(() -> this.called.contains("onRelease"));
			held.close();
			waiting.assertSucceeds();
			there.close();
		}
	}

	@Test
	void leasesAreRenewedTogether() {
		List<LockLease> leases = new ArrayList<>();
		for (int i = 0; i < 10; i++) {
			leases.add(this.template.acquire(LockRequest.of("k" + i).withTtl(Duration.ofMillis(3600))));
		}
		await().until(() -> this.called.contains("renewAll"));
		assertThat(this.called).contains("renewalBatchSize");
		assertThat(leases).allMatch(LockLease::isValid);
		leases.forEach(LockLease::close);
	}

	private CheckedThread waiter() {
		CheckedThread thread = new CheckedThread(() -> this.template.execute(REQUEST, (lease) -> null));
		thread.start();
		return thread;
	}

}
