package org.lockspring.core;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.internal.hook.FailureListener;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** A call that is skipped because its lock is busy. */
@Tag("extended")
class SkippedCallTests {

	private static final LockRequest REQUEST = LockRequest.of("job");

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final Witness witness = new Witness();

	@Test
	void skippedCallIsObservedButBuildsNoException() {
		new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
			.withBean(MemoryLockBackend.class, () -> this.store)
			.withBean(Witness.class, () -> this.witness)
			.withBean(Job.class)
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				try (LockLease held = locks.acquireDetached(REQUEST)) {
					this.witness.events.clear();
					context.getBean(Job.class).run();
					assertThat(locks.tryExecute(REQUEST, LockLease::key)).isEmpty();
					assertThat(this.witness.events).containsExactly(LeaseEvent.WAITING, LeaseEvent.BUSY,
							LeaseEvent.WAITING, LeaseEvent.BUSY);
					assertThat(held.isValid()).isTrue();
				}
				assertThat(this.witness.failures).isEmpty();
				assertThat(locks.isIdle()).isTrue();
			});
	}

	@Test
	void subclassOfTheTemplateStillSeesTheException() {
		try (LockTemplate locks = new LockTemplate(new LockBackends(this.store, null), LongTtl.settings("app"),
				List.of(this.witness)) {
		}; LockLease held = locks.acquireDetached(REQUEST)) {
			assertThat(locks.tryExecute(held.key(), LockLease::key)).isEmpty();
			assertThat(this.witness.failures).hasAtLeastOneElementOfType(LockNotAcquiredException.class);
		}
	}

	static class Job {

		@DistributedLock(key = "job", onBusy = OnBusy.SKIP)
		public void run() {
			throw new AssertionError("The job has run");
		}

	}

	static class Witness implements LeaseHooks, FailureListener {

		final List<LeaseEvent> events = new ArrayList<>();

		final List<RuntimeException> failures = new ArrayList<>();

		@Override
		public Consumer<LeaseEvent> observe(LockRequest request, String backend) {
			return this.events::add;
		}

		@Override
		public void failed(RuntimeException failure) {
			this.failures.add(failure);
		}

	}

}
