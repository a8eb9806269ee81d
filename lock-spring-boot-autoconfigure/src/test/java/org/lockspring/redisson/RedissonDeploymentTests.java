package org.lockspring.redisson;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.assumption.internal.StoreProbe;
import org.lockspring.autoconfigure.LocalLockAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.core.VirtualTime;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.redisson.internal.RedissonLocks;
import org.lockspring.testing.Examples;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.stereotype.Service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verifyNoInteractions;

/**
 * The rolling deployment from Redisson that docs/guide/migration.md describes. The old
 * instance is a Redisson client of its own.
 */
@Tag("slow")
@UsesServer({ "redis", "h2" })
class RedissonDeploymentTests {

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	/** The thread id with which the old instance holds a lock for a test. */
	private static final long OLD = Long.MAX_VALUE;

	private static RedissonClient old;

	private static RedissonClient own;

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final String key = "order:" + UUID.randomUUID();

	private final LockRequest request = LockRequest.of(this.key);

	private final RLock rlock = old.getLock(this.key);

	private final ApplicationContextRunner unlisted = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LocalLockAutoConfiguration.class, DataRedisAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.namespace=" + UUID.randomUUID(),
				"spring.data.redis.port=" + RedisServer.shared().port());

	private final ApplicationContextRunner withoutClient = this.unlisted
		.withPropertyValues("lock.redisson.names=order:*, aorder:*");

	private final ApplicationContextRunner instance = with("redisson", own, this.withoutClient);

	@BeforeAll
	static void connect() {
		old = client(RedisServer.shared().port(), 30_000);
		own = client(RedisServer.shared().port(), 30_000);
	}

	@AfterAll
	static void disconnect() {
		Stream.of(old, own).forEach(RedissonDeploymentTests::close);
	}

	@AfterEach
	void endThreads() {
		this.threads.shutdownNow();
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void everyEntryPointHoldsTheRLock(LockMode mode) {
		LockRequest wanted = this.request.withMode(mode).withWaitTime(PATIENCE);
		this.instance.run((context) -> {
			LockTemplate locks = locks(context);
			List<Supplier<Boolean>> calls = List.of(() -> locks.execute(wanted, (lease) -> oldIsExcluded()),
					() -> locks.executeAll(List.of(wanted.withKey("a" + this.key), wanted), (lease) -> oldIsExcluded()),
					() -> locks.executeAsync(wanted, (lease) -> CompletableFuture.supplyAsync(this::oldIsExcluded))
						.join(),
					() -> context.getBean(ReactiveLockTemplate.class)
						.execute(wanted, (lease) -> Mono.fromSupplier(this::oldIsExcluded))
						.block(),
					() -> under(context.getBean(LockRegistry.class).obtain(this.key), this::oldIsExcluded));
			for (Supplier<Boolean> call : calls) {
				assertThat(call.get()).isTrue();
				soon().until(() -> !this.rlock.isLocked());
			}
		});
	}

	@Test
	void listedKeysAmongManyHoldTheirRLocks() {
		List<String> listed = Stream.of("", "1", "x".repeat(1000), "y".repeat(1000)).map(this.key::concat).toList();
		List<LockRequest> requests = Stream.concat(Stream.of("a", "b", "c"), listed.stream())
			.map(LockRequest::of)
			.toList();
		this.instance.run((context) -> locks(context).executeAll(requests,
				(lease) -> assertThat(listed).allMatch((name) -> old.getLock(name).isLocked())));
	}

	@Test
	void lockOfAnOldInstanceIsBusyAndTheAttemptLeavesNothing() {
		holdInOld(this.rlock);
		this.instance.run((context) -> {
			assertThat(locks(context).tryExecute(this.request, (lease) -> "ran")).isEmpty();
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> locks(context).executeAll(Stream.of("a" + this.key, this.key)
					.map((each) -> LockRequest.of(each).withWaitTime(Duration.ofMillis(200)))
					.toList(), (lease) -> "ran"));
			soon().until(() -> store(context).list(10).isEmpty() && !old.getLock("a" + this.key).isLocked());
			assertThat(locks(context).findHolder(this.key)).isPresent();
			this.rlock.unlockAsync(OLD).get();
			// Redisson may still wait for the caller that has given up
			soon().until(() -> locks(context).findHolder(this.key).isEmpty());
		});
	}

	@Test
	void newInstanceWaitsInsideRedissonAndOldWaiterWakesOnRelease() {
		holdInOld(this.rlock);
		this.instance.run((context) -> {
			Future<LockLease> waiting = this.threads
				.submit(() -> locks(context).acquireDetached(this.request.withWaitTime(PATIENCE)));
			soon().until(this::hasWaiter);
			this.rlock.unlockAsync(OLD).get();
			LockLease lease = waiting.get();
			soon().until(() -> !hasWaiter());
			var oldWaiter = this.rlock.lockAsync(10, TimeUnit.MINUTES, OLD);
			soon().until(this::hasWaiter);
			lease.close();
			assertThat(oldWaiter.toCompletableFuture()).succeedsWithin(PATIENCE);
		});
	}

	@Test
	void annotationWithAPrefixUsesTheNameOfLock4j() {
		RLock lock4j = old.getLock("lock4j:order#" + this.key + ".7");
		this.instance.withPropertyValues("lock.redisson.name-prefix=lock4j:", "lock.redisson.names=lock4j:*")
			.withBean(Orders.class)
			.run((context) -> {
				assertThat(context.getBean(Orders.class).ship(this.key, 7, lock4j::isLocked)).isTrue();
				holdInOld(lock4j);
				assertThat(context.getBean(Orders.class).ship(this.key, 7, () -> true)).as("skipped").isNull();
			});
	}

	@ParameterizedTest
	@CsvSource({ "redis, EFFICIENCY", "redis, CORRECTNESS", "jdbc, EFFICIENCY", "jdbc, CORRECTNESS" })
	void contendedCounterLosesNoUpdate(String backend, LockMode mode) {
		AtomicInteger counter = new AtomicInteger();
		Supplier<Boolean> increment = () -> {
			int read = counter.get();
			boolean locked = this.rlock.isLocked();
			counter.set(read + 1);
			return locked;
		};
		LockRequest wanted = this.request.withMode(mode).withWaitTime(PATIENCE);
		ApplicationContextRunner runner = withDatabase().withPropertyValues("lock.efficiency.backend=" + backend,
				"lock.correctness.backend=" + backend);
		runner.run((first) -> runner.run((second) -> {
			List<Supplier<Boolean>> instances = List.of(() -> under(old.getLock(this.key), increment),
					() -> locks(first).execute(wanted, (lease) -> increment.get()),
					() -> locks(second).execute(wanted, (lease) -> increment.get()));
			List<Future<Boolean>> workers = new ArrayList<>();
			for (int i = 0; i < 6; i++) {
				Supplier<Boolean> call = instances.get(i % 3);
				workers.add(this.threads.submit(() -> Stream.generate(call).limit(40).allMatch((locked) -> locked)));
			}
			for (Future<Boolean> worker : workers) {
				assertThat(worker.get()).isTrue();
			}
			assertThat(counter).hasValue(240);
			soon().until(() -> !this.rlock.isLocked() && store(first).list(10).isEmpty());
		}));
	}

	@Test
	void rlockHasTheTtlOfTheLeaseAndIsRenewedWithIt() {
		this.instance.run((context) -> {
			try (LockLease lease = locks(context).acquire(this.request.withTtl(Duration.ofMinutes(5)))) {
				assertThat(this.rlock.remainTimeToLive()).isBetween(200_000L, 300_000L);
				lease.extend(Duration.ofMinutes(20));
				assertThat(this.rlock.remainTimeToLive()).isBetween(1_100_000L, 1_200_000L);
				lease.extend(Duration.ofSeconds(3));
				soon().until(() -> locks(context).locks().get(0).renewals() > 2);
				assertThat(this.rlock.remainTimeToLive()).isBetween(1L, 3000L);
			}
		});
	}

	@Test
	void rlockOfACrashedInstanceExpires() {
		try (FaultProxy proxy = FaultProxy.to(RedisServer.shared())) {
			RedissonClient client = client(proxy.port(), 500);
			with("redisson", client, this.withoutClient).run((context) -> {
				LockLease lease = locks(context).acquireDetached(this.request.withTtl(Duration.ofSeconds(2)));
				proxy.blackhole();
				assertThat(this.rlock.remainTimeToLive()).isBetween(1L, 2000L);
				soon().until(() -> !this.rlock.isLocked() && !lease.isValid());
				proxy.heal();
				lease.close();
			});
			close(client);
		}
	}

	@Test
	void minHoldKeepsTheRLock() {
		this.instance.run((context) -> {
			locks(context).execute(this.request.withMinHold(Duration.ofMinutes(5)), (lease) -> "ran");
			soon().untilAsserted(() -> assertThat(this.rlock.remainTimeToLive()).isBetween(200_000L, 310_000L));
			assertThat(oldIsExcluded()).isTrue();
		});
	}

	@Test
	void nextHolderHasAnRLockOfItsOwn() {
		LockRequest wanted = this.request.withMode(LockMode.CORRECTNESS).withWaitTime(PATIENCE);
		this.instance.withPropertyValues("lock.hand-over.max-time=10m").run((context) -> {
			LockLease first = locks(context).acquireDetached(wanted);
			Object holder = RedisServer.shared().command("HKEYS", this.key);
			Future<LockLease> next = this.threads
				.submit(() -> locks(context).acquireDetached(wanted.withTtl(Duration.ofMinutes(20))));
			soon().until(() -> locks(context).locks().size() == 2);
			first.close();
			try (LockLease second = next.get()) {
				assertThat(RedisServer.shared().command("HKEYS", this.key)).isNotEqualTo(holder);
				assertThat(this.rlock.remainTimeToLive()).isGreaterThan(LongTtl.VALUE.toMillis());
			}
			soon().until(() -> !this.rlock.isLocked());
		});
	}

	@ParameterizedTest
	@CsvSource({ "rlock, false", "rlock, true", "store, false" })
	void lossOfOneHalfEndsTheLeaseAndFreesTheOther(String half, boolean taken) {
		this.instance.run((context) -> {
			try (LockLease lease = locks(context).acquireDetached(this.request)) {
				assertThat(half.equals("rlock") ? this.rlock.forceUnlock()
						: store(context).release(this.key, store(context).list(1).get(0).owner()))
					.isTrue();
				if (taken) {
					holdInOld(this.rlock);
				}
				assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> lease.extend(Duration.ofHours(1)));
				assertThat(lease.isValid()).isFalse();
				soon().until(() -> store(context).list(1).isEmpty() && this.rlock.isLocked() == taken);
				assertThat(this.rlock.remainTimeToLive()).isLessThanOrEqualTo(LongTtl.VALUE.toMillis());
			}
		});
	}

	@Test
	void releaseRevealsTheLossOfTheRLock() {
		this.instance.run((context) -> assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> locks(context).execute(this.request.withMode(LockMode.CORRECTNESS),
					(lease) -> this.rlock.forceUnlock())));
	}

	@Test
	void acquisitionWithoutAResponseLeavesNothing() {
		try (FaultProxy proxy = FaultProxy.to(RedisServer.shared())) {
			RedissonClient client = client(proxy.port(), 1000);
			with("redisson", client, this.withoutClient).run((context) -> {
				proxy.onlyRequestsWith("hincrby', KEYS[1], ARGV[2], 1").swallowReplies(1);
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> locks(context).execute(this.request, (lease) -> "ran"));
				assertThat(proxy.swallowed()).isOne();
				soon().until(() -> !this.rlock.isLocked() && store(context).list(1).isEmpty());
			});
			close(client);
		}
	}

	@ParameterizedTest
	@MethodSource
	void specialKeysKeepTheirName(String suffix) {
		LockRequest wanted = LockRequest.of(this.key + suffix);
		RLock same = old.getLock(wanted.key());
		this.instance.run((context) -> {
			assertThat(locks(context).<Boolean, RuntimeException>execute(wanted, (lease) -> same.isLocked())).isTrue();
			holdInOld(same);
			assertThat(locks(context).tryExecute(wanted, (lease) -> "ran")).isEmpty();
		});
	}

	static Stream<String> specialKeysKeepTheirName() {
		return Stream.of("{a} %41%#\n订单", "x".repeat(1000));
	}

	@Test
	void otherDataUnderTheNameIsReportedAndKept() {
		RedisServer.shared().command("SET", this.key, "3");
		this.instance.run((context) -> {
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> locks(context).execute(this.request, (lease) -> "ran"))
				.withMessageContaining("other data under its name");
			assertThat(old.getBucket(this.key).get()).isEqualTo("3");
		});
	}

	@ParameterizedTest
	@MethodSource("specialKeysKeepTheirName")
	void keyOutsideTheListNeverReachesRedisson(String suffix) {
		String other = "cart:" + this.key + suffix;
		LockRequest wanted = LockRequest.of(other).withMode(LockMode.CORRECTNESS).withWaitTime(PATIENCE);
		RedissonClient client = mock(RedissonClient.class);
		with("redisson", client, this.withoutClient).withPropertyValues("lock.hand-over.max-time=10m")
			.run((context) -> {
				LockLease first = locks(context).acquireDetached(wanted);
				first.extend(Duration.ofMinutes(20));
				Future<String> next = this.threads.submit(() -> locks(context).execute(wanted, (lease) -> "ran"));
				soon().until(() -> locks(context).locks().size() == 2);
				first.close();
				assertThat(next.get()).isEqualTo("ran");
				LockRequest permit = LockRequest.of(other + "s").withPermits(2);
				try (LockLease one = locks(context).acquireDetached(permit);
						LockLease two = locks(context).acquireDetached(permit)) {
					assertThat(reports(context)).doesNotContain("permits");
				}
				assertThat(locks(context).findHolder(other + "free")).isEmpty();
				verifyNoInteractions(client);
			});
	}

	@Test
	void locksWithAndWithoutAnRLockAreRenewedTogether() {
		this.instance.run((context) -> {
			List<LockRequest> requests = Stream.of("cart:" + this.key, this.key, "user:" + this.key)
				.map((each) -> LockRequest.of(each).withTtl(Duration.ofSeconds(3)))
				.toList();
			locks(context).executeAll(requests, (lease) -> {
				soon().until(() -> locks(context).locks().stream().allMatch((lock) -> lock.renewals() > 3));
				assertThat(store(context).list(10)).hasSize(3);
				assertThat(this.rlock.isLocked()).isTrue();
				return "ran";
			});
		});
	}

	@Test
	void namedLockIsRefusedOnlyOnAListedKey() {
		this.instance.run((context) -> {
			NamedLocks named = context.getBean(NamedLocks.class);
			String other = "document:" + this.key;
			named.acquire(other, "ann", PATIENCE);
			named.extend(other, "ann", PATIENCE);
			assertThat(locks(context).tryExecute(LockRequest.of(other), (lease) -> "ran")).isEmpty();
			assertThat(named.release(other, "ann")).isTrue();
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> named.acquire(this.key, "ann", PATIENCE))
				.withMessageContainingAll("lock.redisson.names", "named lock");
			assertThat(locks(context).isLocked(this.key)).isFalse();
		});
	}

	@Test
	void exampleOfTheGuideWaitsForAnOldInstance() throws IOException {
		Examples.requireIn(RedissonDeploymentTests.class, "guide/migration.md", "Redisson");
		String property = "lock.redisson.names=stock:*,import";
		assertThat(Path.of("../docs/guide/migration.md")).content().contains(property);
		holdInOld(old.getLock("stock:" + this.key));
		this.instance.withPropertyValues(property).withBean(StockReservations.class).run((context) -> {
			StockReservations stock = context.getBean(StockReservations.class);
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> stock.reserve(this.key));
			old.getLock("stock:" + this.key).unlockAsync(OLD).get();
			stock.reserve(this.key);
		});
	}

	@Test
	void namesMayBeAYamlList() {
		holdInOld(this.rlock);
		with("redisson", own, this.unlisted)
			.withPropertyValues("lock.redisson.names[0]=import", "lock.redisson.names[1]=" + this.key)
			.run((context) -> assertThat(locks(context).tryExecute(this.request, (lease) -> "ran")).isEmpty());
	}

	@Test
	void permitsAreRefusedWhileTheirKeyIsListed() {
		LockRequest permit = this.request.withPermits(2);
		this.instance.run((context) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> locks(context).execute(permit, (lease) -> "ran"))
			.withMessageContainingAll("does not share permits", "no longer matches",
					"add 'unnamed' to lock.intended.redisson-permits"));
		this.instance.withPropertyValues("lock.redisson.names=import")
			.run((context) -> assertThat(locks(context).tryExecute(permit, (lease) -> "ran")).isPresent());
	}

	@Test
	void intendedPermitsHoldAnRLockEach() {
		this.instance.withPropertyValues("lock.intended.redisson-permits=LockTemplate").run((context) -> {
			try (LockLease one = locks(context).acquireDetached(this.request.withPermits(2));
					LockLease two = locks(context).acquireDetached(this.request.withPermits(2))) {
				assertThat(List.of(this.rlock, old.getLock(this.key + "#2"))).allMatch(RLock::isLocked);
			}
		});
	}

	@Test
	void healthProbeDoesNotUseRedisson() {
		RedissonClient closed = client(RedisServer.shared().port(), 30_000);
		close(closed);
		with("redisson", closed, this.withoutClient).run((context) -> assertThat(
				new StoreProbe(context.getBean(LockBackends.class), context.getBean(LockSettings.class))
					.probe(Set.of(LockMode.values()), List.of())
					.get("redis"))
			.isEmpty());
	}

	@Test
	void lockInsideTheRLockOfItsThreadFails() {
		this.instance.run((context) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> under(own.getLock(this.key),
					() -> locks(context).tryExecute(this.request, (lease) -> "ran").isPresent()))
			.withMessageContaining("would wait for itself"));
	}

	@Test
	void rlockInsideTheLockIsBusyAndItsWaitIsReported() {
		this.instance.run((context) -> {
			Future<Boolean> nested = this.threads
				.submit(() -> locks(context).execute(this.request.withTtl(Duration.ofSeconds(3)), (lease) -> {
					RLock inner = own.getLock(this.key);
					return inner.tryLock() || inner.tryLock(10, TimeUnit.MINUTES);
				}));
			soon().until(() -> reports(context).contains("waits for itself"));
			assertThat(nested).isNotDone();
			nested.cancel(true);
		});
	}

	@ParameterizedTest
	@CsvSource({ "true", "false" })
	@ExtendWith(OutputCaptureExtension.class)
	void lockEndsAfterAnHourOnlyIfItsThreadWaitsForAnRLock(boolean waits, CapturedOutput output) throws Exception {
		VirtualTime time = new VirtualTime();
		MemoryLockBackend store = time.store();
		Duration ttl = Duration.ofHours(1);
		try (RedissonLocks redisson = new RedissonLocks(own, "app", "", List.of("order:*"), new Reporter());
				LockTemplate locks = time.template(redisson.addTo(new LockBackends(store, store)).efficiency(),
						new LockSettings("app"), List.of(redisson), time, (event) -> {
						})) {
			CompletableFuture<LockLease> held = new CompletableFuture<>();
			CompletableFuture<Boolean> end = new CompletableFuture<>();
			Future<Boolean> job = this.threads.submit(() -> locks.execute(this.request.withTtl(ttl), (lease) -> {
				held.complete(lease);
				return waits ? under(own.getLock(this.key), () -> true) : end.get();
			}));
			LockLease lease = held.get();
			soon().until(() -> !waits || hasWaiter());
			for (int step = 0; step < 9; step++) {
				time.advance(ttl.dividedBy(3));
				// Redis answers in real time
				soon().atMost(Duration.ofSeconds(10))
					.until(() -> lease.remaining().compareTo(ttl.multipliedBy(2).dividedBy(3)) > 0
							|| output.getOut().contains("no longer renewed"));
			}
			assertThat(lease.isValid()).isEqualTo(!waits);
			end.complete(true);
			assertThat(job).succeedsWithin(PATIENCE);
		}
	}

	@Test
	void whatWouldIgnoreOldInstancesDoesNotStart() {
		assertRefused(this.withoutClient, "no RedissonClient bean");
		assertRefused(this.instance.withPropertyValues("lock.redisson.names=import,*"), "'*' names no RLock");
		assertRefused(this.instance.withPropertyValues("lock.redisson.name-prefix=lock4j:"), "lock4j:order:*");
		assertRefused(with("other", old, this.instance), "@Primary");
		assertRefused(this.withoutClient.withClassLoader(new FilteredClassLoader("org.redisson")), "class path");
		assertRefused(withDatabase().withPropertyValues("lock.correctness.backend=transaction"), "'transaction'");
		assertRefused(
				this.instance.withBean(LockTemplate.class,
						() -> new LockTemplate(new MemoryLockBackend(), new LockSettings("own"))),
				"own LockOperations");
	}

	@ParameterizedTest
	@CsvSource({ "lock.enabled=false", "lock.redisson.names=" })
	void switchedOffNeedsNoRedisson(String property) {
		holdInOld(this.rlock);
		Stream.of(this.instance, this.withoutClient.withClassLoader(new FilteredClassLoader("org.redisson")))
			.forEach((runner) -> runner.withPropertyValues(property)
				.run((context) -> assertThat(
						locks(context).tryExecute(this.request.withWaitTime(Duration.ofSeconds(5)), (lease) -> "ran"))
					.isPresent()));
	}

	private static void assertRefused(ApplicationContextRunner runner, String reason) {
		runner.run((context) -> assertThat(context).getFailure()
			.rootCause()
			.isInstanceOf(InvalidLockDefinitionException.class)
			.hasMessageContainingAll("lock.redisson.names", reason));
	}

	private ApplicationContextRunner withDatabase() {
		return this.instance
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
					DataSourceTransactionManagerAutoConfiguration.class))
			.withPropertyValues("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID());
	}

	private boolean oldIsExcluded() {
		return !this.rlock.tryLockAsync(0, 10, TimeUnit.MINUTES, OLD).toCompletableFuture().join();
	}

	private boolean hasWaiter() {
		return !List.of().equals(RedisServer.shared().command("PUBSUB", "CHANNELS", "redisson*" + this.key + "*"));
	}

	private static void holdInOld(RLock lock) {
		assertThat(lock.lockAsync(10, TimeUnit.MINUTES, OLD).toCompletableFuture()).succeedsWithin(PATIENCE);
	}

	private static boolean under(Lock lock, Supplier<Boolean> work) {
		lock.lock();
		try {
			return work.get();
		}
		finally {
			lock.unlock();
		}
	}

	private static LockTemplate locks(ApplicationContext context) {
		return context.getBean(LockTemplate.class);
	}

	private static HeldLocks store(ApplicationContext context) {
		return new HeldLocks(context.getBean(LockBackends.class), context.getBean(LockSettings.class));
	}

	private static String reports(ApplicationContext context) {
		return LockMistakes.of(context).listWithSuspected().toString();
	}

	private static ConditionFactory soon() {
		return await().pollInterval(Duration.ofMillis(10));
	}

	private static ApplicationContextRunner with(String name, RedissonClient client, ApplicationContextRunner runner) {
		return runner.withBean(name, RedissonClient.class, () -> client,
				(definition) -> definition.setDestroyMethodName(""));
	}

	private static RedissonClient client(int port, int timeoutMillis) {
		Config config = new Config().setCodec(StringCodec.INSTANCE).setNettyThreads(2).setUseScriptCache(false);
		config.useSingleServer()
			.setAddress("redis://127.0.0.1:" + port)
			.setConnectionMinimumIdleSize(2)
			.setTimeout(timeoutMillis);
		return Redisson.create(config);
	}

	private static void close(RedissonClient client) {
		client.shutdown(0, 5, TimeUnit.SECONDS);
	}

	@Service
	static class StockReservations {

		@DistributedLock(key = "stock:#{#sku}", waitTime = "3s")
		public void reserve(String sku) {
			// what was between tryLock and unlock
		}

	}

	static class Orders {

		@DistributedLock(key = "order##{#shop}.#{#id}", onBusy = OnBusy.SKIP)
		public Boolean ship(String shop, long id, Supplier<Boolean> work) {
			return work.get();
		}

	}

}
