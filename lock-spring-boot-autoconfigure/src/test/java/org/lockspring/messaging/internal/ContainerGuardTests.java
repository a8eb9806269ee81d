package org.lockspring.messaging.internal;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.internal.report.Reporter;

import static org.assertj.core.api.Assertions.assertThat;

class ContainerGuardTests {

	private final ContainerGuard container = new ContainerGuard("queue", Error.class,
			new RefusalPause(() -> true, (key) -> false, (millis) -> this.paused += millis), new Reporter());

	private long paused;

	@Test
	void pausesGrowForEachConsumerUntilItsListenerSucceeds() {
		assertThat(List.of(refuse("one"), refuse("one"), refuse("other"), refuse("one"))).containsExactly(50L, 100L,
				50L, 200L);
		try (ListenerGuard guard = this.container.open("one")) {
			guard.begin(List.of());
			guard.end();
		}
		assertThat(List.of(refuse("one"), refuse("other"))).containsExactly(50L, 100L);
	}

	/** Deliver a message whose lock is busy, and return the pause after it. */
	private long refuse(String consumer) {
		Throwable busy = new LockNotAcquiredException("busy", "key", null);
		this.paused = 0;
		try (ListenerGuard guard = this.container.open(consumer)) {
			guard.begin(List.of());
			guard.end(busy);
			guard.pause(busy, false);
		}
		return this.paused;
	}

}
