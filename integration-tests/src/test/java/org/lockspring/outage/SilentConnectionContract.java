package org.lockspring.outage;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.StoredLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.FaultProxy;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * The open connections to a store go silent, while new ones work. The ttl and the
 * timeouts are the defaults, or those of the README.
 */
@ExtendWith(OutputCaptureExtension.class)
abstract class SilentConnectionContract extends OutageFixture {

	final Map<Integer, FaultProxy> relays = new HashMap<>();

	/** Start an instance that reaches the store through {@link #relay}. */
	abstract ConfigurableApplicationContext instance() throws Exception;

	/** Each call that fails takes one timeout, so this stands for the time. */
	int allowedFailures() {
		return 3;
	}

	/** Return the setting that the WARN names, if the recovery needs one. */
	String advice() {
		return "";
	}

	int relay(int port) {
		return this.relays.computeIfAbsent(port, (key) -> closeAtTheEnd(FaultProxy.to("127.0.0.1", port))).port();
	}

	@Test
	void locksWorkAgainAndAHolderKeepsItsLock(CapturedOutput output) throws Exception {
		LockTemplate holder = instance().getBean(LockTemplate.class);
		ConfigurableApplicationContext second = instance();
		LockTemplate caller = second.getBean(LockTemplate.class);
		LockTemplate leaver = instance().getBean(LockTemplate.class);
		closeAtTheEnd(() -> this.relays.values().forEach(FaultProxy::heal));
		Stream.of(holder, caller, leaver).forEach(this::fillPool);
		LockLease job = holder.acquireDetached(LockRequest.of("job"));
		LockLease older = leaver.acquireDetached(LockRequest.of("order"));
		call(caller);

		this.relays.values().forEach(FaultProxy::silence);
		long start = System.nanoTime();
		CompletableFuture<Void> left = CompletableFuture.runAsync(older::close, new SimpleAsyncTaskExecutor());
		int failures = recover(caller);
		System.out.printf("%s recovered in %.1f s, after %d failed calls%n", getClass().getSimpleName(),
				(System.nanoTime() - start) / 1e9, failures);
		assertThat(failures).isBetween(1, allowedFailures());
		assertThat(output).containsPattern("WARN.*could not be acquired.*" + advice());
		assertRenewed(holder, job);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> caller.execute("job", (lease) -> 1));

		// The first requests to renew 'job' and to release 'order' are still on their way
		left.join();
		job.close();
		List<LockLease> newer = List.of(holder.acquireDetached(successor("job")),
				leaver.acquireDetached(successor("order")));
		this.relays.values().forEach(FaultProxy::heal);
		await().during(Duration.ofSeconds(1)).untilAsserted(() -> newer.forEach((lease) -> {
			StoredLock stored = second.getBean(LockBackend.class).find(name(lease.key()));
			assertThat(stored).isNotNull();
			// ZooKeeper has no ttl
			if (stored.remaining() != null) {
				assertThat(stored.remaining()).isGreaterThan(Duration.ofSeconds(30));
			}
		}));
		newer.forEach(LockLease::close);
	}

	/** A late renewal would set its ttl to the default of 30 s. */
	private static LockRequest successor(String key) {
		return LockRequest.of(key)
			.withTtl(Duration.ofMinutes(1))
			.withAutoRenew(false)
			.withWaitTime(Duration.ofMinutes(1));
	}

	/** In production, a peak has left idle connections, and all of them go silent. */
	private void fillPool(LockTemplate locks) {
		recover(locks);
		this.relays.values().forEach((relay) -> relay.delayReplies(Duration.ofMillis(10)));
		callConcurrently(locks);
		this.relays.values().forEach(FaultProxy::heal);
	}

}
