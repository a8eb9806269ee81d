package org.lockspring.core;

import java.lang.ref.Reference;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.r2dbc.internal.R2dbcLeaseParticipant;
import org.lockspring.testing.UsesServer;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.r2dbc.connection.DelegatingConnectionFactory;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** A lock lasts as long as its work, and ends if no work will ever release it. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class LongJobTests {

	private static final Duration LONG = Duration.ofMinutes(62);

	private static final Duration TTL = Duration.ofSeconds(30);

	private final VirtualTime time = new VirtualTime();

	private final MemoryLockBackend store = this.time.store();

	private final LockTemplate locks = template(new LockSettings("app"));

	private final LockTemplate other = template(new LockSettings("app"));

	private final LockRegistry registry = new LockRegistry(this.locks, LockMode.EFFICIENCY);

	@ParameterizedTest
	@CsvSource({ "spring.application.name=app, PT59M, true, 0", "spring.application.name=app, PT62M, true, 1",
			"spring.application.name=app, PT5H, true, 1", "lock.renewal.max-hold=4h, PT4H, true, 0",
			"lock.renewal.max-hold=4h, PT4H1M, false, 0" })
	void lockIsRenewedWhileItsJobRunsUnlessALimitIsSet(String property, Duration job, boolean held, int warnings,
			CapturedOutput output) {
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
			.withBean(MemoryLockBackend.class)
			.withPropertyValues(property)
			.run((context) -> assertThat(outlasts(template(context.getBean(LockSettings.class)), job)).isEqualTo(held));
		assertThat(output.getOut().lines().filter((line) -> line.matches(".*WARN.*'job'.*still renewed.*")))
			.hasSize(warnings);
	}

	@Test
	void templateThatIsMadeByHandHasNoLimit() {
		assertThat(outlasts(this.locks, LONG)).isTrue();
	}

	/** Leaders and the adapters ask for that. */
	@Test
	void lockThatIsMeantToLastGetsNoWarning(CapturedOutput output) {
		try (LockLease lease = this.locks.acquire(LockRequest.of("job").withMaxHold(LockRequest.NO_MAX_HOLD))) {
			this.time.advance(LONG);
			assertThat(lease.isValid()).isTrue();
		}
		assertThat(output).doesNotContain("WARN");
	}

	@Test
	void registryLockLastsWhileItsThreadLives() {
		Lock lock = this.registry.obtain("job");
		lock.lock();
		try {
			assertThat(isHeldAfter(LONG)).isTrue();
		}
		finally {
			lock.unlock();
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void registryLockEndsAfterItsThreadHasDied(boolean ofAdapter, CapturedOutput output) throws InterruptedException {
		Lock lock = this.registry.obtain(LockRequest.of("job").withMaxHold(ofAdapter ? LockRequest.NO_MAX_HOLD : null));
		runThread(() -> assertThat(List.of(lock.tryLock(), lock.tryLock())).containsOnly(true));
		assertThat(isHeldAfter(Duration.ZERO)).isTrue();
		assertThat(isHeldAfter(TTL)).isFalse();
		assertThat(output).containsOnlyOnce("ended without unlock()");
	}

	@Test
	void taskKeepsTheRegistryLockOfADeadThreadWhileItRuns() throws InterruptedException {
		AtomicReference<Runnable> task = new AtomicReference<>();
		runThread(() -> {
			assertThat(this.registry.obtain("job").tryLock()).isTrue();
			task.set(new LeaseTaskDecorator().decorate(() -> assertThat(isHeldAfter(LONG)).isTrue()));
		});
		assertThat(isHeldAfter(TTL)).isTrue();
		task.get().run();
		assertThat(isHeldAfter(TTL)).isFalse();
	}

	@Test
	void otherLeaseOutlivesItsThread() throws InterruptedException {
		runThread(() -> this.locks.acquire("job"));
		assertThat(isHeldAfter(LONG)).isTrue();
	}

	@Test
	void lockOfAFutureOutlivesItsThread() throws InterruptedException {
		CompletableFuture<String> work = new CompletableFuture<>();
		runThread(() -> assertThat(this.locks.executeAsync(LockRequest.of("job"), (lease) -> work)).isNotDone());
		assertThat(isHeldAfter(LONG)).isTrue();
	}

	/** As a leader does that polls with {@code tryLock}. */
	@Test
	void oneUnlockEndsALockThatWasLostAndBusyInBetween() {
		Lock lock = this.registry.obtain("job");
		assertThat(lock.tryLock()).isTrue();
		this.store.reset();
		this.time.advance(TTL);
		LockLease taken = this.other.acquireDetached(LockRequest.of("job"));
		assertThat(lock.tryLock()).isFalse();
		taken.close();
		assertThat(lock.tryLock()).isTrue();
		lock.unlock();
		assertThat(isHeldAfter(Duration.ZERO)).isFalse();
	}

	@Test
	void rejectedTaskKeepsTheLockForAnHourAfterItsSubmitterHasLeft(CapturedOutput output) {
		Runnable rejected = this.locks.execute("job", (lease) -> {
			Runnable task = new LeaseTaskDecorator().decorate(CurrentLock::lease);
			assertThat(isHeldAfter(LONG)).isTrue();
			return task;
		});
		try {
			assertThat(isHeldAfter(Duration.ofMinutes(59))).isTrue();
			assertThat(isHeldAfter(Duration.ofMinutes(3))).isFalse();
			assertThat(output).containsOnlyOnce("a task that has not started");
		}
		finally {
			Reference.reachabilityFence(rejected);
		}
	}

	@Test
	void taskThatHasStartedKeepsTheLockWhileItRuns() {
		Runnable task = this.locks.execute("job",
				(lease) -> new LeaseTaskDecorator().decorate(() -> assertThat(isHeldAfter(LONG)).isTrue()));
		this.time.advance(Duration.ofMinutes(30));
		task.run();
		assertThat(isHeldAfter(Duration.ZERO)).isFalse();
	}

	@Test
	void limitAlsoSaysHowLongATaskMayBeQueued() {
		Runnable task = this.locks.execute(LockRequest.of("job").withMaxHold(Duration.ofHours(5)),
				(lease) -> new LeaseTaskDecorator().decorate(CurrentLock::lease));
		assertThat(isHeldAfter(LONG)).isTrue();
		task.run();
	}

	/** Spring does not end a transaction that is cancelled while an inner one begins. */
	@Test
	@UsesServer("h2")
	void lockOfACancelledReactiveTransactionEnds() {
		AtomicInteger requested = new AtomicInteger();
		R2dbcTransactionManager manager = new R2dbcTransactionManager(new DelegatingConnectionFactory(database()) {

			@Override
			public Mono<? extends Connection> create() {
				// As a full pool does
				return (requested.incrementAndGet() > 1) ? Mono.never() : super.create();
			}

		});
		Mono<Integer> inner = TransactionalOperator
			.create(manager, new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW))
			.transactional(Mono.just(2));
		Disposable call = TransactionalOperator.create(manager)
			.transactional(new ReactiveLockTemplate(this.locks).execute(LockRequest.of("job"), (lease) -> Mono.just(1))
				.then(inner))
			.subscribe();
		await().until(() -> requested.get() == 2);
		call.dispose();
		assertThat(isHeldAfter(TTL)).isTrue();
		assertThat(isHeldAfter(LONG)).isFalse();
	}

	@Test
	@UsesServer("h2")
	void reactiveJobInsideATransactionKeepsItsLock() {
		assertThat(TransactionalOperator.create(new R2dbcTransactionManager(database()))
			.transactional(new ReactiveLockTemplate(this.locks).execute(LockRequest.of("job"),
					(lease) -> Mono.fromSupplier(() -> {
						this.time.advance(LONG);
						return lease.isValid();
					})))
			.block()).isTrue();
	}

	@ParameterizedTest
	@ValueSource(strings = { "PT23H55M", "P7D" })
	void minHoldOfAStoppedHolderEndsWithinASecondOfItsTime(Duration minHold) {
		this.locks.execute(LockRequest.of("job").withTtl(minHold).withMinHold(minHold), (lease) -> null);
		this.locks.close();
		assertThat(isHeldAfter(minHold)).isTrue();
		assertThat(isHeldAfter(Duration.ofSeconds(1))).isFalse();
	}

	private static ConnectionFactory database() {
		return ConnectionFactories.get("r2dbc:h2:mem:///" + UUID.randomUUID());
	}

	private LockTemplate template(LockSettings settings) {
		return this.time.template(this.store, settings,
				List.of(new R2dbcLeaseParticipant(false, false, new Reporter())), this.time, (event) -> {
				});
	}

	private boolean outlasts(LockTemplate template, Duration job) {
		return template.execute("job", (lease) -> {
			this.time.advance(job);
			return lease.isValid();
		});
	}

	private boolean isHeldAfter(Duration duration) {
		this.time.advance(duration);
		return this.other.isLocked("job");
	}

	private static void runThread(Runnable work) throws InterruptedException {
		CompletableFuture<Void> start = new CompletableFuture<>();
		CompletableFuture<Void> result = start.thenRun(work);
		Thread thread = new Thread(() -> start.complete(null));
		thread.start();
		thread.join();
		result.join();
	}

}
