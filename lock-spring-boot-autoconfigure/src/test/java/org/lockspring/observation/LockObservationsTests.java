package org.lockspring.observation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import io.micrometer.common.KeyValues;
import io.micrometer.core.instrument.LongTaskTimer;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.contextpropagation.ObservationThreadLocalAccessor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.LockUnavailableException;
import org.lockspring.actuate.internal.RunMeters;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.HandOverLimits;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.OnLoss;
import org.lockspring.core.OnUnavailable;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.once.internal.OnceJob;
import org.lockspring.once.internal.RunPeriods;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The values of the metrics, with locks in Redis. */
@Tag("extended")
@UsesServer("redis")
@ExtendWith(OutputCaptureExtension.class)
class LockObservationsTests {

	private static final LockRequest ORDER = LockRequest.of("order:1").withName("order:{id}");

	private static final LockRequest CORRECT = ORDER.withMode(LockMode.CORRECTNESS);

	/** They allow a hand-over also to a thread that begins to wait late. */
	private static final LockSettings SETTINGS = new LockSettings("app", LongTtl.VALUE, Duration.ZERO,
			Duration.ofHours(1), OnLoss.FLAG, new HandOverLimits(true, 10, Duration.ofMinutes(1)), OnUnavailable.FAIL);

	private static LettuceConnectionFactory connections;

	private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

	private final ObservationRegistry observations = ObservationRegistry.create();

	private RedisLockBackend redis;

	private LockTemplate locks;

	@BeforeAll
	static void connect() {
		connections = connections(RedisServer.shared().port());
	}

	private static LettuceConnectionFactory connections(int port) {
		LettuceConnectionFactory factory = new LettuceConnectionFactory("127.0.0.1", port);
		factory.afterPropertiesSet();
		factory.start();
		return factory;
	}

	@AfterAll
	static void disconnect() {
		connections.destroy();
	}

	@BeforeEach
	void open() {
		RedisServer.shared().flush();
		this.observations.observationConfig().observationHandler(new DefaultMeterObservationHandler(this.meters));
		this.redis = new RedisLockBackend(connections, Duration.ofDays(1), "redis");
		this.locks = template(this.redis, null);
	}

	private LockTemplate template(LockBackend backend, @Nullable LockObservationConvention convention) {
		return new LockTemplate(new LockBackends(backend, backend), SETTINGS,
				List.of(new LockObservations(this.observations, convention)));
	}

	@AfterEach
	void close() {
		this.locks.close();
		this.redis.close();
	}

	private long count(String meter, String... tags) {
		return this.meters.find(meter).tags(tags).timers().stream().mapToLong(Timer::count).sum();
	}

	/** A release in EFFICIENCY is counted when the store has answered. */
	private void awaitCount(long expected, String meter, String... tags) {
		await().untilAsserted(
				() -> assertThat(count(meter, tags)).as(this.meters.getMetersAsString()).isEqualTo(expected));
	}

	private int active(String meter) {
		return this.meters.find(meter).longTaskTimers().stream().mapToInt(LongTaskTimer::activeTasks).sum();
	}

	@Test
	void acquiredAndReleasedLockIsCountedOnceWithItsTags() {
		this.locks.execute(ORDER, (lease) -> {
			assertThat(active("lock.acquire.active")).isZero();
			assertThat(active("lock.hold.active")).isOne();
			LongTaskTimer held = this.meters.get("lock.hold.active").longTaskTimer();
			await().until(() -> held.max(TimeUnit.MILLISECONDS) > 5);
			return this.locks.execute(ORDER, (again) -> null);
		});
		awaitCount(1, "lock.hold", "name", "order:{id}", "mode", "efficiency", "backend", "redis", "outcome",
				"released");
		assertThat(count("lock.acquire", "name", "order:{id}", "mode", "efficiency", "backend", "redis", "outcome",
				"acquired"))
			.isOne();
		assertThat(this.meters.get("lock.hold").timer().totalTime(TimeUnit.MILLISECONDS)).isGreaterThan(5);
		assertThat(active("lock.hold.active")).isZero();
	}

	@Test
	void everyKindOfCallerIsCounted() throws Exception {
		this.locks.execute(CORRECT, LockLease::fencingToken);
		this.locks.executeAsync(CORRECT, (lease) -> CompletableFuture.completedFuture(lease.fencingToken())).get();
		new ReactiveLockTemplate(this.locks).execute(CORRECT, (lease) -> Mono.just(lease.isValid())).block();
		this.locks.acquire(CORRECT).close();
		LockRegistry registry = new LockRegistry(this.locks, LockMode.CORRECTNESS);
		registry.obtain("order:1").lock();
		registry.obtain("order:1").unlock();
		awaitCount(5, "lock.acquire", "outcome", "acquired");
		awaitCount(5, "lock.hold", "outcome", "released");
		assertThat(count("lock.hold", "name", "none")).isEqualTo(1);
	}

	@Test
	void callersWithoutTheLockAreCountedByTheReason() throws Exception {
		LockLease held = CompletableFuture.supplyAsync(() -> template(this.redis, null).acquire(ORDER)).get();
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.locks.acquire(ORDER));
		assertThat(count("lock.acquire", "outcome", "busy")).isOne();

		LockRequest patient = ORDER.withWaitTime(Duration.ofMinutes(1));
		Thread waiting = new Thread(() -> this.locks.tryAcquire(patient));
		waiting.setUncaughtExceptionHandler((thread, ex) -> {
		});
		waiting.start();
		Disposable subscription = new ReactiveLockTemplate(this.locks).execute(patient, (lease) -> Mono.empty())
			.subscribe();
		await().until(() -> active("lock.acquire.active") == 2);
		waiting.interrupt();
		subscription.dispose();
		awaitCount(2, "lock.acquire", "outcome", "interrupted");
		held.close();

		LettuceConnectionFactory nowhere = connections(1);
		try (RedisLockBackend backend = new RedisLockBackend(nowhere, Duration.ofDays(1), "nowhere")) {
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> template(backend, null).acquire(ORDER));
		}
		nowhere.destroy();
		assertThat(count("lock.acquire", "outcome", "unavailable")).isOne();
		assertThat(active("lock.acquire.active")).isZero();
	}

	@Test
	void lostAndStaleLeasesAreNotReleased() {
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> this.locks.execute(CORRECT, (lease) -> {
				RedisServer.shared().command("DEL", lease.name());
				return lease.fencingToken();
			}));
		assertThat(count("lock.hold", "outcome", "lost")).isOne();
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> this.locks.execute(CORRECT, (lease) -> {
				throw new StaleFencingTokenException("ledger", new FencingToken(1), new FencingToken(2), "it is older");
			}));
		assertThat(count("lock.hold", "outcome", "stale")).isOne();
		assertThat(count("lock.hold", "mode", "correctness")).isEqualTo(2);
	}

	@Test
	void renewalsAndHandOversAreCounted() throws Exception {
		LockLease first = this.locks.acquire(ORDER.withTtl(Duration.ofSeconds(3)));
		await().until(() -> count("lock.renew", "outcome", "renewed") > 0);
		first.close();
		assertThat(active("lock.renew.active")).isZero();

		LockLease second = this.locks.acquire(CORRECT);
		Thread next = new Thread(() -> this.locks.acquire(CORRECT.withWaitTime(Duration.ofMinutes(1))).close());
		next.start();
		await().until(() -> active("lock.acquire.active") == 1 && next.getState() == Thread.State.WAITING);
		second.close();
		next.join();
		assertThat(this.meters.get("lock.hold.handover").counter().count()).isEqualTo(1);
	}

	@Test
	void tokenThatProtectsNothingIsCountedAndReportedOnceForEachMethod(CapturedOutput output) {
		LockRequest unused = CORRECT.withCaller("Orders#ship");
		for (int i = 0; i < 5; i++) {
			this.locks.execute(unused, LockLease::isValid);
			this.locks.execute(CORRECT.withCaller("Orders#bill"), (lease) -> CurrentLock.fencingToken());
		}
		assertThat(this.meters.get("lock.hold.unused.token").counter().count()).isEqualTo(5);
		assertThat(output).containsOnlyOnce("did not read its fencing token")
			.contains("Orders#ship: it has mode = CORRECTNESS")
			.doesNotContain("Orders#bill");
	}

	@Test
	void firstCallWithoutAUseIsReportedAlthoughOthersHaveUsedTheToken(CapturedOutput output) {
		this.locks.execute(CORRECT, LockLease::fencingToken);
		assertThat(output).doesNotContain("did not read its fencing token");
		this.locks.execute(CORRECT, LockLease::isValid);
		assertThat(output).contains("did not read its fencing token");
	}

	@Test
	void tenThousandKeysCreateFewMeters() {
		LockTemplate locks = template(new MemoryLockBackend(), null);
		for (int i = 0; i < 10_000; i++) {
			LockRequest request = LockRequest.of("order:" + i).withMode(LockMode.values()[i % 2]);
			locks.execute(request, (lease) -> null);
		}
		locks.close();
		assertThat(count("lock.hold")).isEqualTo(10_000);
		assertThat(this.meters.getMeters()).hasSizeLessThanOrEqualTo(60);
	}

	@Test
	void observerThatThrowsDoesNotAffectTheLock() {
		this.observations.observationConfig().observationHandler(new ObservationHandler<>() {

			@Override
			public void onStart(Observation.Context context) {
				throw new IllegalStateException("no metrics today");
			}

			@Override
			public void onStop(Observation.Context context) {
				throw new AssertionError("no metrics today");
			}

			@Override
			public boolean supportsContext(Observation.Context context) {
				return true;
			}

		});
		for (LockMode mode : LockMode.values()) {
			assertThat(this.locks.<Boolean, RuntimeException>execute(ORDER.withMode(mode), LockLease::isValid))
				.isTrue();
		}
		await().until(() -> RedisServer.shared().command("EXISTS", "app:{order:1}").equals(0L));
	}

	@Test
	void traceHasNoKeyAndBelongsToTheCaller() {
		List<Observation.Context> ended = record();
		Observation call = Observation.start("call", this.observations);
		call.scoped(() -> this.locks.execute(CORRECT.withCaller("Orders#ship"), LockLease::fencingToken));
		assertThat(ended).hasSize(2).allSatisfy((context) -> {
			assertThat(context.getHighCardinalityKeyValues()).isEqualTo(KeyValues.of("caller", "Orders#ship"));
			assertThat(context.getLowCardinalityKeyValues()).extracting("value").doesNotContain("order:1");
			assertThat(context.getParentObservation()).isSameAs(call);
		});
	}

	@Test
	void traceOfASubscriberBelongsToItsContext() {
		List<Observation.Context> ended = record();
		Observation call = Observation.start("call", this.observations);
		new ReactiveLockTemplate(this.locks).execute(CORRECT, (lease) -> Mono.justOrEmpty(lease.fencingToken()))
			.contextWrite((context) -> context.put(ObservationThreadLocalAccessor.KEY, call))
			.block();
		assertThat(ended).hasSize(2).allSatisfy((context) -> assertThat(context.getParentObservation()).isSameAs(call));
	}

	private List<Observation.Context> record() {
		List<Observation.Context> ended = new CopyOnWriteArrayList<>();
		this.observations.observationConfig().observationHandler(new ObservationHandler<LockObservationContext>() {

			@Override
			public void onStop(LockObservationContext context) {
				ended.add(context);
			}

			@Override
			public boolean supportsContext(Observation.Context context) {
				return context instanceof LockObservationContext;
			}

		});
		return ended;
	}

	@Test
	@Tag("extended")
	void conventionAddsTheKeyToTraces() {
		List<Observation.Context> ended = record();
		try (LockTemplate keyed = template(this.redis, keysInSpans())) {
			keyed.execute(CORRECT, LockLease::fencingToken);
		}
		assertThat(ended).hasSize(2)
			.allSatisfy(
					(context) -> assertThat(context.getHighCardinalityKeyValue("key").getValue()).isEqualTo("order:1"));
	}

	@Bean
	LockObservationConvention keysInSpans() {
		return new LockObservationConvention() {
			@Override
			public KeyValues getHighCardinalityKeyValues(LockObservationContext context) {
				return LockObservationConvention.super.getHighCardinalityKeyValues(context).and("key",
						context.getRequest().key());
			}
		};
	}

	@Test
	void conventionReplacesTheTags() {
		LockTemplate replaced = template(this.redis, new LockObservationConvention() {

			@Override
			public KeyValues getLowCardinalityKeyValues(LockObservationContext context) {
				return KeyValues.of("what", context.getRequest().name(), "end", String.valueOf(context.getOutcome()));
			}

		});
		replaced.execute(CORRECT, LockLease::fencingToken);
		replaced.close();
		assertThat(this.meters.get("lock.hold").timer().getId().getTags()).extracting("key")
			.containsExactlyInAnyOrder("what", "end", "error");
		assertThat(count("lock.hold", "what", "order:{id}", "end", "RELEASED")).isOne();
	}

	/**
	 * The first column of the table names each meter, and the second one its outcomes.
	 */
	@Test
	void documentationNamesTheMetersAndTheirOutcomes() throws Exception {
		callersWithoutTheLockAreCountedByTheReason();
		lostAndStaleLeasesAreNotReleased();
		renewalsAndHandOversAreCounted();
		this.locks.execute(CORRECT, LockLease::isValid);
		this.locks.execute(CORRECT, (lease) -> {
			ManagedLease.of(lease).endedStaleTransaction();
			ManagedLease.of(lease).conflicted();
			ManagedLease.of(lease).blocked();
			return null;
		});
		await().until(() -> this.meters.find("lock.hold.blocked").counter() != null);
		RunMeters runs = new RunMeters(
				new StaticListableBeanFactory(Map.of("meters", this.meters)).getBeanProvider(MeterRegistry.class));
		OnceJob job = new OnceJob("job", RunPeriods.parse("@daily", ZoneOffset.UTC), true, false);
		runs.declared(job, "job");
		runs.ended(job, LockRun.Outcome.MISSED, 1);
		assertThat(runs.measures(job, () -> Duration.ofMinutes(2))).isTrue();
		assertThat(this.meters.get("lock.run.overdue").tag("name", "job").timeGauge().value(TimeUnit.SECONDS))
			.isEqualTo(120);
		String page = page();
		Set<String> documented = names(page, "(?m)^\\| `(lock\\.[a-z.]+)`");
		assertThat(documented).isEqualTo(this.meters.getMeters()
			.stream()
			.map((meter) -> meter.getId().getName())
			.collect(Collectors.toCollection(TreeSet::new)));
		for (Meter meter : this.meters.getMeters()) {
			String outcome = meter.getId().getTag("outcome");
			assertThat(page).containsPattern("(?m)^\\| `" + Pattern.quote(meter.getId().getName()) + "`.*"
					+ ((outcome != null) ? "`" + outcome + "`" : ""));
		}
	}

	private static String page() throws IOException {
		return Files.readString(Path.of("../docs/reference/operations.md"));
	}

	private static Set<String> names(String text, String pattern) {
		return Pattern.compile(pattern)
			.matcher(text)
			.results()
			.map((MatchResult match) -> match.group(1))
			.collect(Collectors.toCollection(TreeSet::new));
	}

}
