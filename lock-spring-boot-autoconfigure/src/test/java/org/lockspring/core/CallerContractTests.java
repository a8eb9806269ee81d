package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.SenderLockException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.StoredLock;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Every kind of caller gets the same treatment for every kind of lock. The threads are
 * real, and the clock is virtual. Another process makes the lock {@code b} busy.
 */
@Tag("extended")
@ParameterizedClass
@MethodSource("combinations")
class CallerContractTests {

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	/** The wait time for {@code b}. */
	private static final Duration WAIT_TIME = Duration.ofSeconds(8);

	private static final Duration MIN_HOLD = Duration.ofMinutes(1);

	private static final LockSettings SETTINGS = LongTtl.settings("application");

	private final Caller caller;

	private final Locks locks;

	private final ExecutorService threads = Executors.newCachedThreadPool();

	/** How many tasks of the library have not ended. */
	private final AtomicInteger tasks = new AtomicInteger();

	private final VirtualTime time = new VirtualTime() {

		@SuppressWarnings("ThreadLocalUsage") // each test has its own clock
		private final ThreadLocal<Long> lastRead = ThreadLocal.withInitial(super::now);

		@Override
		public long now() {
			long now = super.now();
			this.lastRead.set(now);
			return now;
		}

		// The test may advance the clock while a thread turns a time into a delay
		@Override
		public synchronized Future<?> schedule(long delay, Runnable task) {
			long due = this.lastRead.get() + delay;
			Future<?> alarm = super.schedule(due - super.now(), task);
			if (due < WAIT_TIME.toNanos()) {
				CallerContractTests.this.retryPlanned = true;
			}
			return alarm;
		}

		@Override
		public void execute(Runnable task) {
			CallerContractTests.this.tasks.incrementAndGet();
			CallerContractTests.this.threads.execute(() -> {
				task.run();
				CallerContractTests.this.tasks.decrementAndGet();
			});
		}

	};

	private final MemoryLockBackend store = this.time.store();

	private final LockTemplate template = this.time.template(this.store, SETTINGS);

	private final LockTemplate rival = this.time.template(this.store, SETTINGS);

	private final SenderLocks senders = new SenderLocks(SETTINGS, List::of, null);

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	/** The leases of the method by key, once it has begun. */
	private final Map<String, LockLease> leases = new ConcurrentHashMap<>();

	private final CompletableFuture<Void> begun = new CompletableFuture<>();

	private final CompletableFuture<String> work = new CompletableFuture<>();

	private final CompletableFuture<String> outcome = new CompletableFuture<>();

	private LockLease sent;

	private Runnable cancellation;

	private volatile Thread callerThread;

	private volatile boolean retryPlanned;

	CallerContractTests(Caller caller, Locks locks) {
		this.caller = caller;
		this.locks = locks;
	}

	static Stream<Arguments> combinations() {
		return Stream.of(Caller.values())
			.flatMap((caller) -> Stream.of(Locks.values()).map((locks) -> Arguments.of(caller, locks)));
	}

	@BeforeEach
	void startApplication() {
		this.context.registerBean(LockBackend.class, () -> this.store);
		this.context.registerBean(LockSettings.class, () -> SETTINGS);
		this.context.registerBean(LockTemplate.class, () -> this.template);
		this.context.register(this.locks.bean);
		this.context.register(Configurations
			.getClasses(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class)));
		this.context.refresh();
		if (this.locks == Locks.SENDER) {
			this.sent = this.rival.acquireDetached(LockRequest.of("a").withMode(LockMode.CORRECTNESS));
		}
	}

	@AfterEach
	void nothingIsLeftBehind() {
		try {
			soon().until(this.template::isIdle);
			this.time.advance(MIN_HOLD);
			soon().untilAsserted(() -> assertThat(held()).isEmpty());
		}
		finally {
			this.work.cancel(false);
			this.context.close();
			this.threads.shutdownNow();
		}
	}

	@Test
	void grantedLocksAreHeldUntilTheWorkEndsAndThenForTheirMinHold() {
		call();
		assertRuns();
		this.work.complete("result");
		assertThat(this.outcome).succeedsWithin(PATIENCE).isEqualTo("result");
		assertThat(this.leases.get("b").isValid()).isFalse();
		advance(MIN_HOLD.minusMillis(1));
		assertThat(held()).hasSize(this.locks.acquired);
	}

	@Test
	void callerHoldsNoLockWhileItWaitsAndRunsWhenTheBusyOneIsFree() {
		List<LockLease> busy = callWhileBusy();
		advance(WAIT_TIME.minusSeconds(1));
		assertThat(held()).hasSameSizeAs(busy);
		busy.forEach(LockLease::close);
		advance(Duration.ofMillis(500));
		assertRuns();
		this.work.complete("result");
		assertThat(this.outcome).succeedsWithin(PATIENCE).isEqualTo("result");
	}

	@Test
	void busyLockSkipsTheCallAndKeepsNoOtherForItsMinHold() {
		List<LockLease> busy = callWhileBusy();
		advance(WAIT_TIME);
		assertThat(this.outcome).succeedsWithin(PATIENCE).isNull();
		busy.forEach(LockLease::close);
		assertThat(held()).isEmpty();
		assertThat(this.begun).isNotDone();
	}

	@Test
	void lossIsReportedAsTheModeDemands() {
		call();
		assertRuns();
		if (this.locks == Locks.SENDER) {
			((ManagedLease) this.leases.get("a")).lose(new IllegalStateException("A guard has refused the token"));
		}
		else {
			this.store.reset();
		}
		this.work.complete("result");
		if (this.locks == Locks.PERMITS || this.locks == Locks.SHARED) {
			assertThat(this.outcome).succeedsWithin(PATIENCE).isEqualTo("result");
		}
		else {
			assertThat(this.outcome).failsWithin(PATIENCE)
				.withThrowableThat()
				.havingCause()
				.isInstanceOf(
						(this.locks == Locks.SENDER) ? SenderLockException.class : LockOutcomeUnknownException.class);
		}
	}

	@Test
	void cancelledWaitLeavesTheQueueAndNeverRuns() {
		List<LockLease> busy = callWhileBusy();
		this.cancellation.run();
		soon().until(this.template::isIdle);
		busy.forEach(LockLease::close);
		advance(WAIT_TIME);
		assertThat(held()).isEmpty();
		assertThat(this.begun).isNotDone();
	}

	@Test
	void cancelledWorkReleasesItsLocksUnlessItGoesOn() {
		call();
		assertRuns();
		this.cancellation.run();
		if (this.caller == Caller.FUTURE) {
			assertThat(this.leases.get("b").isValid()).isTrue();
			this.work.complete("result");
		}
		soon().until(() -> !this.leases.get("b").isValid());
	}

	private void assertRuns() {
		assertThat(this.begun).succeedsWithin(PATIENCE);
		assertThat(this.leases).containsOnlyKeys(this.locks.keys).allSatisfy((key, lease) -> {
			assertThat(lease.isValid()).isTrue();
			assertThat(((ManagedLease) lease).isSent()).isEqualTo(this.locks == Locks.SENDER && key.equals("a"));
		});
		// A second permit that was granted in the same instant is released
		soon().untilAsserted(() -> assertThat(held()).hasSize(this.locks.acquired));
		assertThat(this.outcome).isNotDone();
	}

	/** Let another process hold all permits of {@code b}, and wait for them. */
	private List<LockLease> callWhileBusy() {
		int permits = (this.locks == Locks.PERMITS) ? 2 : 1;
		List<LockLease> busy = new ArrayList<>();
		while (busy.size() < permits) {
			busy.add(this.rival.acquireDetached(LockRequest.of("b").withPermits(permits)));
		}
		call();
		soon().until(() -> this.template.locks()
			.stream()
			.filter((lock) -> lock.heldBy() != null && lock.remaining().equals(WAIT_TIME))
			.count() == permits);
		// An alarm that is set after the last advance would never ring
		soon().until(() -> this.retryPlanned);
		assertThat(held()).hasSameSizeAs(busy);
		return busy;
	}

	/** Advance the clock, and let the timer finish what is due. */
	private void advance(Duration duration) {
		this.time.advance(duration);
		soon().until(() -> {
			// These callers run their tasks themselves, so they are not counted
			if (this.caller == Caller.BLOCKING || this.caller == Caller.FUTURE) {
				new LockstepTime.Follower(this.callerThread, () -> this.begun.isDone() || this.outcome.isDone())
					.settle();
			}
			// A request that was under way has planned its successor only now
			this.time.advance(Duration.ZERO);
			return this.tasks.get() == 0;
		});
	}

	/** Return the entries in the store, except that of the sender. */
	private List<StoredLock> held() {
		return this.store.findAll("", 10)
			.stream()
			.filter((lock) -> this.sent == null || !lock.name().equals(this.sent.name()))
			.toList();
	}

	private void call() {
		ContractMethods bean = this.context.getBean(this.locks.bean);
		Supplier<CompletableFuture<String>> method = () -> {
			CurrentLock.leases().forEach((lease) -> this.leases.put(lease.key(), lease));
			this.begun.complete(null);
			return this.work;
		};
		switch (this.caller) {
			case BLOCKING -> callOnThread(() -> bean.blocking(method));
			case FUTURE -> callOnThread(() -> {
				CompletableFuture<String> future = bean.future(method);
				try {
					return future.get();
				}
				finally {
					future.cancel(true);
				}
			});
			case MONO -> subscribe(bean.reactive(method));
			case SUSPEND -> subscribe(ContractMethods.launch(bean, method));
		}
	}

	private void callOnThread(CurrentLock.Callback<String, Exception> call) {
		Future<?> thread = this.threads.submit(() -> {
			this.callerThread = Thread.currentThread();
			try {
				this.outcome.complete((this.sent != null) ? this.senders.execute(header(), "a", (lease) -> unwrap(call))
						: unwrap(call));
			}
			catch (Throwable ex) {
				this.outcome.completeExceptionally(ex);
			}
		});
		this.cancellation = () -> thread.cancel(true);
	}

	private static String unwrap(CurrentLock.Callback<String, Exception> call) throws Throwable {
		try {
			return call.run();
		}
		catch (ExecutionException ex) {
			throw ex.getCause();
		}
	}

	private void subscribe(Mono<String> call) {
		Mono<String> chain = (this.sent == null) ? call
				: new ReactiveSenderLocks(this.senders, this.template).executeAll(List.of("a"), () -> call)
					.singleOrEmpty()
					.contextWrite((around) -> around.put(FencingTokenHeader.NAME, header()));
		this.cancellation = chain.subscribe(this.outcome::complete, this.outcome::completeExceptionally,
				() -> this.outcome.complete(null))::dispose;
	}

	private String header() {
		return FencingTokenHeader.of(List.of(this.sent));
	}

	private static ConditionFactory soon() {
		return await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(1));
	}

	enum Caller {

		BLOCKING, FUTURE, MONO, SUSPEND

	}

	@SuppressWarnings("ImmutableEnumChecker") // the lists are immutable
	enum Locks {

		ONE_KEY(OneKey.class, 1, "b"),

		SEVERAL_KEYS(SeveralKeys.class, 3, "a", "b", "c"),

		DIFFERENT_ANNOTATIONS(DifferentAnnotations.class, 2, "a", "b"),

		PERMITS(TwoPermits.class, 1, "b"),

		SHARED(SharedAndOrdinary.class, 2, "a", "b"),

		/** The sender of the call holds {@code a}. */
		SENDER(SeveralKeys.class, 2, "a", "b", "c");

		final Class<? extends ContractMethods> bean;

		/** How many entries a call creates in the store. */
		final int acquired;

		final List<String> keys;

		Locks(Class<? extends ContractMethods> bean, int acquired, String... keys) {
			this.bean = bean;
			this.acquired = acquired;
			this.keys = List.of(keys);
		}

	}

	@DistributedLock(key = "b", mode = LockMode.CORRECTNESS, waitTime = "8s", minHold = "1m", onBusy = OnBusy.SKIP)
	static class OneKey extends ContractMethods {

	}

	@DistributedLock(key = "{'c', 'a', 'b'}", mode = LockMode.CORRECTNESS, waitTime = "8s", minHold = "1m",
			onBusy = OnBusy.SKIP)
	static class SeveralKeys extends ContractMethods {

	}

	/** Neither the wait time nor the reaction of {@code a} applies to {@code b}. */
	@DistributedLock(key = "a", waitTime = "1s", minHold = "1m")
	@DistributedLock(key = "b", mode = LockMode.CORRECTNESS, waitTime = "8s", minHold = "1m", onBusy = OnBusy.SKIP)
	static class DifferentAnnotations extends ContractMethods {

	}

	@DistributedLock(key = "b", permits = 2, waitTime = "8s", minHold = "1m", onBusy = OnBusy.SKIP)
	static class TwoPermits extends ContractMethods {

	}

	@DistributedLock(key = "a", waitTime = "8s", minHold = "1m", onBusy = OnBusy.SKIP)
	@DistributedLock(key = "b", shared = true, waitTime = "8s", minHold = "1m", onBusy = OnBusy.SKIP)
	static class SharedAndOrdinary extends ContractMethods {

	}

}
