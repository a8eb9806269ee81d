package org.lockspring.core;

import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.internal.lease.LockEngine;
import org.lockspring.core.internal.queue.Effect;
import org.lockspring.core.internal.queue.Event;
import org.lockspring.core.internal.queue.LockCoordinator;
import org.lockspring.core.internal.queue.LockScheduler;
import org.lockspring.core.internal.queue.LockStateMachine;
import org.lockspring.core.internal.queue.Owners;
import org.lockspring.core.internal.queue.Rules;
import org.lockspring.core.internal.queue.SystemScheduler;
import org.lockspring.core.internal.section.Waiter;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;

import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** A closed template leaves no thread and no caller behind. */
class TemplateCloseTests {

	private static final LockRequest PATIENT = LockRequest.of("k").withWaitTime(Duration.ofHours(1));

	private final VirtualTime time = new VirtualTime();

	private final MemoryLockBackend store = this.time.store();

	@Test
	void idleThreadsEndWithTheTemplate() {
		LockTemplate template = new LockTemplate(this.store, LongTtl.settings("app"));
		// Otherwise, the thread would also end by itself
		((ThreadPoolExecutor) ReflectionTestUtils.getField(ReflectionTestUtils.getField(template.scheduler(), "pool"),
				"pool"))
			.setKeepAliveTime(1, TimeUnit.HOURS);
		Thread thread = threadOf(template);
		template.close();
		await().until(() -> !thread.isAlive());
	}

	@Test
	void threadsDoNotKeepTheClassLoaderOfARequest() throws Exception {
		ClassLoader application = Thread.currentThread().getContextClassLoader();
		try (LockTemplate template = new LockTemplate(this.store, LongTtl.settings("app"));
				URLClassLoader request = new URLClassLoader(new URL[0], application)) {
			Thread.currentThread().setContextClassLoader(request);
			assertThat(threadOf(template).getContextClassLoader()).isSameAs(application);
		}
		finally {
			Thread.currentThread().setContextClassLoader(application);
		}
	}

	private static Thread threadOf(LockTemplate template) {
		Thread thread = CompletableFuture.supplyAsync(Thread::currentThread, template.scheduler()).join();
		assertThat(thread.getName()).isEqualTo("lock-wait");
		return thread;
	}

	@Test
	void workThatOutlivesTheTemplateStillReleasesItsLock() {
		LockTemplate template = new LockTemplate(this.store, LongTtl.settings("app"));
		CompletableFuture<String> work = new CompletableFuture<>();
		CompletableFuture<String> result = template.executeAsync("k", (lease) -> work);
		template.close();
		work.complete("done");
		assertThat(result).succeedsWithin(Duration.ofMinutes(1)).isEqualTo("done");
		assertThat(this.store.findAll("", 1)).isEmpty();
	}

	@Test
	void callerWhoseOnlyAttemptIsUnderWayIsNotToldThatTheLockIsBusy() {
		CompletableFuture<Void> network = new CompletableFuture<>();
		LockTemplate template = this.time.template(new ControlledBackend(this.store) {

			@Override
			public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
				return network.thenCompose((open) -> super.acquire(attempt));
			}

		}, LongTtl.settings("app"));
		CompletableFuture<String> trying = new ReactiveLockTemplate(template)
			.tryExecute(LockRequest.of("k"), (lease) -> Mono.just("ran"))
			.toFuture();
		template.close();
		assertThat(trying).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining("shutting down");
		network.complete(null);
		assertThat(this.store.findAll("", 1)).isEmpty();
	}

	@Test
	void callerThatEntersItsLineDuringTheCloseIsRefused() {
		LockSettings settings = LongTtl.settings("app");
		Rules rules = new Rules(settings.handOver().forQueues(), () -> "reader", Owners::holder, () -> 0.5, false);
		LockScheduler scheduler = new SystemScheduler();
		AtomicReference<LockCoordinator> lines = new AtomicReference<>();
		lines.set(new LockCoordinator(new LockBackends(this.store, this.store), new StoredNames("app"),
				(name) -> new LockStateMachine(name, rules) {
					@Override
					public List<Effect> on(Event event, long now) {
						List<Effect> effects = super.on(event, now);
						if (event instanceof Event.Enter) {
							// The line has the caller's deadline, but is not listed yet
							lines.get().close();
						}
						return effects;
					}
				}, scheduler, Runnable::run));
		LockEngine engine = new LockEngine(lines.get(), scheduler, settings, List.of(), (lost) -> {
		}, new Reporter());
		try (scheduler; LockLease busy = this.time.template(this.store, settings).acquireDetached(PATIENT)) {
			List<Waiter> answered = new ArrayList<>();
			lines.get()
				.enter(new Waiter(engine, settings.complete(PATIENT), busy.name(), Duration.ofHours(1).toNanos(),
						Runnable::run, answered::add));
			assertThat(answered).singleElement()
				.satisfies((waiter) -> assertThat(waiter.refusal(Stream::empty)).hasMessageContaining("shutting down"));
			assertThat(lines.get().isIdle()).isTrue();
		}
	}

	@Test
	void callersDoNotWaitForATimerThatHasEnded() {
		LockTemplate template = this.time.template(this.store, LongTtl.settings("app"));
		try (LockLease busy = this.time.template(this.store, LongTtl.settings("app")).acquireDetached(PATIENT)) {
			CompletableFuture<String> waiting = new ReactiveLockTemplate(template)
				.tryExecute(PATIENT, (lease) -> Mono.just("ran"))
				.toFuture();
			template.execute("outer", (lease) -> {
				template.close();
				return assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> template.acquire(PATIENT))
					.withMessageContaining("shutting down");
			});
			assertThat(waiting).failsWithin(Duration.ZERO).withThrowableThat().withMessageContaining("shutting down");
		}
	}

}
