package org.lockspring.messaging;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.report.Reporter;
import org.lockspring.messaging.internal.Delivery;
import org.lockspring.messaging.internal.ListenerGuards;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;

import static org.assertj.core.api.Assertions.assertThat;

/** Which locks wait in a transaction's callbacks, and after a listener's commit. */
@Tag("extended")
@UsesServer("h2")
class WaitAfterCommitTests {

	private final Shop shop = new Shop();

	@AfterEach
	void stop() {
		Delivery.unbind();
		this.shop.close();
	}

	@ParameterizedTest
	@CsvSource({ "jdbc, fail, annotation fenced execute acquire", "transaction, run, fenced" })
	void onlyALockThatWouldFailTheCommittedListenerWaits(String backend, String onUnavailable, String expected) {
		ApplicationContext instance = this.shop.start("", List.of(Steps.class, Waits.class), "lock.on-mistake=warn",
				"lock.correctness.backend=" + backend, "lock.efficiency.on-unavailable=" + onUnavailable);
		Steps steps = instance.getBean(Steps.class);
		LockTemplate locks = instance.getBean(LockTemplate.class);
		Waits waits = instance.getBean(Waits.class);
		List<String> waiting = waits.keys;
		Runnable all = () -> {
			steps.plain();
			steps.fenced();
			steps.skipping();
			steps.explicit();
			locks.execute("execute", LockLease::key);
			locks.acquire("acquire").close();
			locks.execute(LockRequest.of("limited").withWaitTime(Duration.ZERO), LockLease::key);
			assertThat(locks.tryExecute("tryExecute", LockLease::key)).isPresent();
			locks.tryAcquire("tryAcquire").orElseThrow().close();
		};
		steps.publish(all);
		assertThat(waiting).as("outside a listener").containsExactly(expected.split(" ", -1));
		assertThat(waits.last).isEqualTo(Duration.ofSeconds(5));

		waiting.clear();
		beginDelivery();
		all.run();
		assertThat(waiting).as("before a commit").doesNotContain("annotation", "fenced");
		waiting.clear();
		steps.publish(all);
		assertThat(waiting).as("in a callback").containsExactly(expected.split(" ", -1));
		waiting.clear();
		all.run();
		assertThat(waiting).as("after a commit").containsExactly(expected.split(" ", -1));
		assertThat(waits.last).isGreaterThan(Duration.ofSeconds(5));
	}

	@Test
	void waitsOfOneDeliveryShareAMinute() {
		ApplicationContext instance = this.shop.start("", List.of(Steps.class, Waits.class));
		LockTemplate locks = instance.getBean(LockTemplate.class);
		Waits waits = instance.getBean(Waits.class);
		Duration wait = Duration.ofMillis(200);
		beginDelivery();
		instance.getBean(Steps.class).publish(() -> {
		});
		try (LockLease busy = locks.acquireDetached(LockRequest.of("busy"))) {
			for (int i = 0; i < 2; i++) {
				assertThat(locks.tryAcquire(LockRequest.of(busy.key()).withWaitTime(wait))).isEmpty();
			}
		}
		locks.execute("later", LockLease::key);
		assertThat(waits.last).isLessThan(Duration.ofMinutes(1).minus(wait.dividedBy(2)));
	}

	private void beginDelivery() {
		new ListenerGuards(new Reporter(), (key) -> false).create("queue", Error.class, () -> true)
			.open(this)
			.begin(List.of());
	}

	static class Waits implements LeaseParticipant {

		private final List<String> keys = new ArrayList<>();

		private Duration last;

		@Override
		public void acquiring(LockRequest request) {
			if (request.waitTime() != null && request.waitTime().toSeconds() > 0) {
				this.last = request.waitTime();
				this.keys.add(request.key());
			}
		}

	}

	static class Steps {

		private final ApplicationEventPublisher events;

		Steps(ApplicationEventPublisher events) {
			this.events = events;
		}

		@Transactional
		public void publish(Runnable step) {
			this.events.publishEvent(step);
		}

		@TransactionalEventListener
		public void afterCommit(Runnable step) {
			step.run();
		}

		@DistributedLock("annotation")
		public void plain() {
		}

		@DistributedLock(key = "fenced", mode = LockMode.CORRECTNESS)
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public void fenced() {
		}

		@DistributedLock(key = "skipping", onBusy = OnBusy.SKIP)
		public void skipping() {
		}

		@DistributedLock(key = "explicit", waitTime = "0s")
		public void explicit() {
		}

	}

}
