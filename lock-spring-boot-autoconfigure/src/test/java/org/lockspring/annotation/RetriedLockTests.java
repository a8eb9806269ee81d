package org.lockspring.annotation;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.annotation.internal.call.RetryInterceptor;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.ManagedLease;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.Advised;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.context.annotation.Scope;
import org.springframework.context.event.EventListener;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.resilience.retry.MethodRetryEvent;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * A lock with {@code minHold} on a method with {@code @Retryable}.
 */
@Tag("extended")
class RetriedLockTests {

	private final Work work = new Work();

	static Stream<Named<Function<Jobs, Object>>> calls() {
		return Stream.of(Named.of("SKIP", Jobs::skipping), Named.of("THROW", Jobs::throwing),
				Named.of("CORRECTNESS", Jobs::fenced), Named.of("two locks", Jobs::twoLocks),
				Named.of("Spring Retry", Jobs::springRetry),
				Named.of("@Async", (jobs) -> jobs.async().orTimeout(20, TimeUnit.SECONDS).join()),
				Named.of("Mono", (jobs) -> jobs.mono().block()), Named.of("Flux", (jobs) -> jobs.flux().blockLast()));
	}

	@ParameterizedTest
	@MethodSource("calls")
	void allAttemptsShareOneLeaseAndSuccessKeepsTheLock(Function<Jobs, Object> call) {
		this.work.failures = 2;
		run((context) -> {
			assertThat(call.apply(context.getBean(Jobs.class))).isEqualTo(3);
			assertThat(context.getBean(RecordingBackend.class).acquired()).containsOnlyOnce("job");
			assertOnlyMinHoldRemains(context);
		});
	}

	@ParameterizedTest
	@MethodSource("calls")
	void callerSeesTheLastFailureAndTheLockIsKept(Function<Jobs, Object> call) {
		this.work.failures = 9;
		run((context) -> {
			// Reactor and futures wrap it
			Throwable failure = catchThrowable(() -> call.apply(context.getBean(Jobs.class)));
			assertThat(NestedExceptionUtils.getMostSpecificCause(failure)).hasMessage("attempt 3");
			assertOnlyMinHoldRemains(context);
		});
	}

	@Test
	void failureThatIsNotRetriedKeepsTheLock() {
		this.work.failures = 9;
		run((context) -> {
			assertThatIllegalStateException().isThrownBy(context.getBean(Jobs.class)::excluded)
				.withMessage("attempt 1");
			assertOnlyMinHoldRemains(context);
		});
	}

	@Test
	void lockIsHeldBetweenAttemptsAfterMinHoldHasElapsed() {
		this.work.failures = 2;
		List<Boolean> free = new CopyOnWriteArrayList<>();
		run((context) -> {
			RecordingBackend backend = context.getBean(RecordingBackend.class);
			context.getBean(Failures.class).listener = (event) -> free.add(backend.isFree("job"));
			assertThat(context.getBean(Jobs.class).shortMinHold()).isEqualTo(3);
			assertThat(free).containsExactly(false, false);
			await().until(() -> backend.isFree("job"));
		});
	}

	@Test
	void busyLockIsStillRetried() {
		this.work.failures = 1;
		run((context) -> {
			LockEntry other = context.getBean(RecordingBackend.class).holdElsewhere("job");
			context.getBean(Failures.class).listener = (event) -> other.release().toCompletableFuture().join();
			assertThat(context.getBean(Jobs.class).throwing()).isEqualTo(2);
		});
	}

	@Test
	void attemptAfterALossAcquiresANewLease() {
		this.work.failures = 1;
		run((context) -> {
			context.getBean(Failures.class).listener = (event) -> ((ManagedLease) this.work.leases.get(0))
				.lose(new IllegalStateException("revoked"));
			assertThat(context.getBean(Jobs.class).fenced()).isEqualTo(2);
			assertThat(this.work.leases).doesNotHaveDuplicates();
			assertOnlyMinHoldRemains(context);
		});
	}

	@Test
	void attemptAfterARefusalGetsANewToken() {
		this.work.failures = 1;
		this.work.during = (attempt) -> {
			if (attempt == 1) {
				((ManagedLease) CurrentLock.lease()).refuse(new IllegalStateException("refused"));
			}
		};
		run((context) -> {
			assertThat(context.getBean(Jobs.class).fenced()).isEqualTo(2);
			assertThat(this.work.leases).extracting(LockLease::fencingToken).doesNotHaveDuplicates();
			assertOnlyMinHoldRemains(context);
		});
	}

	@Test
	void lockOfTheCallerIsLeftToIt() {
		this.work.failures = 2;
		run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			Integer attempts = context.getBean(LockTemplate.class).execute("job", (lease) -> jobs.skipping());
			assertThat(attempts).isEqualTo(3);
			await().until(() -> context.getBean(RecordingBackend.class).isFree("job"));
		});
	}

	@Test
	void cancellationBetweenAttemptsEndsTheLease() {
		this.work.failures = 9;
		run((context) -> {
			Disposable subscription = context.getBean(Jobs.class).patient().subscribe();
			await().until(() -> !context.getBean(Failures.class).events.isEmpty());
			assertThat(this.work.leases.get(0).isValid()).isTrue();
			subscription.dispose();
			await().until(() -> !this.work.leases.get(0).isValid());
			assertOnlyMinHoldRemains(context);
		});
	}

	@Test
	void anotherSubscriptionIsAnotherCall() {
		this.work.failures = 9;
		run((context) -> {
			Mono<Integer> result = context.getBean(Jobs.class).mono();
			assertThatIllegalStateException().isThrownBy(result::block);
			assertThat(result.block()).isNull();
			assertThat(this.work.leases).hasSize(3);
		});
	}

	@Test
	void retryAroundTheCallIsAnotherCall() {
		this.work.failures = 9;
		run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			assertThatIllegalStateException().isThrownBy(jobs::plain);
			assertThat(jobs.plain()).isNull();
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(jobs::throwing);
			assertThat(this.work.leases).hasSize(1);
		});
	}

	@Test
	void beanWithoutMinHoldGetsNoFurtherAdvice() {
		Locks.application(LockOrderTests.Flaky.class)
			.run((context) -> assertThat(((Advised) context.getBean(LockOrderTests.Flaky.class)).getAdvisors())
				.noneMatch((advisor) -> advisor.getAdvice() instanceof RetryInterceptor));
	}

	private void assertOnlyMinHoldRemains(AssertableApplicationContext context) {
		int attempts = this.work.leases.size();
		assertThat(this.work.leases).noneMatch(LockLease::isValid);
		assertThat(context.getBean(RecordingBackend.class).isFree("job")).as("free for other instances").isFalse();
		assertThat(context.getBean(Jobs.class).skipping()).isNull();
		assertThat(this.work.leases).hasSize(attempts);
	}

	private void run(ContextConsumer<AssertableApplicationContext> test) {
		Locks.application(Failures.class, Jobs.class)
			.withBean(Work.class, () -> this.work)
			.withPropertyValues("lock.ttl=5m", "lock.on-mistake=fail")
			.run(test);
	}

	static class Work {

		final List<LockLease> leases = new CopyOnWriteArrayList<>();

		volatile int failures;

		volatile IntConsumer during = (attempt) -> {
		};

		int attempt() {
			this.leases.add(CurrentLock.lease("job"));
			int attempt = this.leases.size();
			this.during.accept(attempt);
			if (attempt <= this.failures) {
				throw new IllegalStateException("attempt " + attempt);
			}
			return attempt;
		}

	}

	@EnableAsync
	@EnableRetry
	@EnableResilientMethods
	static class Failures {

		final List<MethodRetryEvent> events = new CopyOnWriteArrayList<>();

		volatile Consumer<MethodRetryEvent> listener = (event) -> {
		};

		@EventListener
		void failed(MethodRetryEvent event) {
			this.listener.accept(event);
			this.events.add(event);
		}

	}

	/** A prototype, so that its proxy is created after the startup. */
	@Scope("prototype")
	static class Jobs {

		private final Work work;

		Jobs(Work work) {
			this.work = work;
		}

		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP)
		public Integer plain() {
			return this.work.attempt();
		}

		@Retryable(maxRetries = 2, delay = 1)
		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP)
		public Integer skipping() {
			return this.work.attempt();
		}

		@Retryable(maxRetries = 2, delay = 1)
		@DistributedLock(key = "job", minHold = "5m")
		public Integer throwing() {
			return this.work.attempt();
		}

		@Retryable(maxRetries = 2, delay = 20)
		@DistributedLock(key = "job", minHold = "1ns", onBusy = OnBusy.SKIP)
		public Integer shortMinHold() {
			return this.work.attempt();
		}

		@Retryable(excludes = IllegalStateException.class)
		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP)
		public Integer excluded() {
			return this.work.attempt();
		}

		@Retryable(maxRetries = 2, delay = 1)
		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP, mode = LockMode.CORRECTNESS)
		public Integer fenced() {
			CurrentLock.fencingToken();
			return this.work.attempt();
		}

		@Retryable(maxRetries = 2, delay = 1)
		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP, autoRenew = false)
		@DistributedLock("other")
		public Integer twoLocks() {
			return this.work.attempt();
		}

		@org.springframework.retry.annotation.Retryable(backoff = @Backoff(1))
		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP)
		public Integer springRetry() {
			return this.work.attempt();
		}

		@Async
		@Retryable(maxRetries = 2, delay = 1)
		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP)
		public CompletableFuture<Integer> async() {
			return CompletableFuture.completedFuture(this.work.attempt());
		}

		@Retryable(maxRetries = 2, delay = 1)
		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP)
		public Mono<Integer> mono() {
			return Mono.just(this.work.attempt());
		}

		@Retryable(maxRetries = 2, delay = 1)
		@DistributedLock(key = "job", minHold = "5m")
		public Flux<Integer> flux() {
			return Flux.just(this.work.attempt()).delaySubscription(Duration.ofMillis(1));
		}

		@Retryable(delayString = "1h")
		@DistributedLock(key = "job", minHold = "5m", onBusy = OnBusy.SKIP)
		public Mono<Integer> patient() {
			return Mono.just(this.work.attempt());
		}

	}

}
