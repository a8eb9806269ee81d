package org.lockspring.core;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

import com.sun.management.ThreadMXBean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockKeyException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import reactor.core.publisher.Mono;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Calls with very many or very long keys. */
@Tag("extended")
class LargeCallTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
		.withBean(MemoryLockBackend.class);

	private final VirtualTime time = new VirtualTime();

	private final MemoryLockBackend store = this.time.store();

	private final LockTemplate template = this.time.template(this.store, LongTtl.settings("app"));

	private static List<LockRequest> requests(int count) {
		return IntStream.range(0, count).mapToObj((i) -> LockRequest.of("key " + i)).toList();
	}

	/** Memory stands in for time: each copy of a list allocates, whatever the machine. */
	@ParameterizedTest
	@EnumSource
	void tenTimesTheLocksAllocateAboutTenTimesAsMuch(Shape shape) {
		allocated(shape, 500);
		assertThat(allocated(shape, 5000)).isLessThan(15 * allocated(shape, 500));
		assertThat(this.store.findAll("", 1)).isEmpty();
	}

	private long allocated(Shape shape, int count) {
		ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
		List<LockRequest> requests = requests(count);
		long before = threads.getCurrentThreadAllocatedBytes();
		shape.use.accept(this.template, requests);
		return threads.getCurrentThreadAllocatedBytes() - before;
	}

	@Test
	void callAtTheDefaultLimitsRuns() {
		int held = this.template.executeAll(requests(100_000), (lease) -> CurrentLock.leases().size());
		assertThat(held).isEqualTo(100_000);
		assertThat(this.template.tryExecute("k".repeat(1_000_000), LockLease::isValid)).contains(true);
	}

	@Test
	void callWithoutARequestIsRefused() {
		assertThatExceptionOfType(LockKeyException.class)
			.isThrownBy(() -> this.template.executeAll(List.of(), (lease) -> null))
			.withMessageContaining("at least one");
		assertThatExceptionOfType(LockKeyException.class).isThrownBy(
				new ReactiveLockTemplate(this.template).executeAll(List.of(), (lease) -> Mono.empty())::blockLast);
	}

	@Test
	void callAboveALimitIsRefusedWithTheRemedy() {
		this.application.withPropertyValues("lock.limits.max-keys=3", "lock.limits.max-key-length=5").run((context) -> {
			LockTemplate limited = context.getBean(LockTemplate.class);
			assertThat(limited.<Boolean, RuntimeException>executeAll(requests(3), LockLease::isValid)).isTrue();
			assertThatExceptionOfType(LockKeyException.class)
				.isThrownBy(() -> limited.executeAll(requests(4), (lease) -> null))
				.withMessageContainingAll("4 locks", "limit is 3", "lock.limits.max-keys");
			assertThatExceptionOfType(LockKeyException.class)
				.isThrownBy(() -> limited.acquire(LockRequest.of("123456").withCaller("Job#run")))
				.withMessageContainingAll("Job#run", "6 characters", "limit is 5", "lock.limits.max-key-length");
		});
	}

	@Test
	void propertiesHaveTheDefaultLimits() {
		this.application
			.run((context) -> assertThat(context.getBean(LockSettings.class).limits()).isEqualTo(CallLimits.DEFAULT));
	}

	@ParameterizedTest
	@CsvSource({ "lock.limits.max-keys, 0", "lock.limits.max-key-length, -1" })
	void limitThatRefusesEverythingStopsTheApplication(String property, String value) {
		this.application.withPropertyValues(property + "=" + value)
			.run((context) -> assertThat(context).getFailure().rootCause().hasMessageContaining(property));
	}

	/** Each unanswered request occupies memory in the store's client. */
	@Test
	void callerWaitsForItsReleaseWhenTheStoreFallsFarBehind() {
		ControlledBackend backend = new ControlledBackend(this.store);
		backend.releaseAnswers = new CompletableFuture<>();
		LockTemplate slow = this.time.template(backend, LongTtl.settings("app"));
		CheckedThread closing = new CheckedThread(() -> requests(10_100).forEach((key) -> slow.acquire(key).close()));
		closing.start();
		await().pollInterval(Duration.ofMillis(10))
			.until(() -> !closing.isAlive()
					|| (backend.released.size() > 10_000 && closing.getState() == Thread.State.WAITING));
		assertThat(backend.released).hasSize(10_001);
		backend.releaseAnswers.complete(null);
		closing.assertSucceeds();
	}

	@SuppressWarnings("ImmutableEnumChecker") // the lambdas have no state
	enum Shape {

		ONE_CALL((template, requests) -> template.executeAll(requests, (lease) -> null)),

		REACTIVE_CALL((template, requests) -> new ReactiveLockTemplate(template)
			.executeAll(requests, (lease) -> ReactiveLockTemplate.currentLeases())
			.blockLast()),

		REENTERED_CALL((template, requests) -> template.executeAll(requests,
				(outer) -> template.executeAll(requests, (inner) -> null))),

		DECORATED_TASK((template, requests) -> template
			.executeAll(requests, (lease) -> new LeaseTaskDecorator().decorate(CurrentLock::lease))
			.run()),

		LEASES((template, requests) -> requests.stream().map(template::acquire).toList().forEach(LockLease::close)),

		REGISTRY((template, requests) -> {
			List<Lock> locks = requests.stream().map(new LockRegistry(template, LockMode.EFFICIENCY)::obtain).toList();
			locks.forEach(Lock::lock);
			locks.forEach(Lock::unlock);
		});

		final BiConsumer<LockTemplate, List<LockRequest>> use;

		Shape(BiConsumer<LockTemplate, List<LockRequest>> use) {
			this.use = use;
		}

	}

}
