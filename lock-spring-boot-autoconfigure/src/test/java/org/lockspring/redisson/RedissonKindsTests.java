package org.lockspring.redisson;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import org.redisson.config.NameMapper;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** What old instances can have under a listed name: each kind of lock, and tenants. */
@Tag("slow")
@UsesServer("redis")
class RedissonKindsTests {

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	/** The thread id with which the old instance holds a lock. */
	private static final long OLD = Long.MAX_VALUE;

	private static final ThreadLocal<String> tenant = new ThreadLocal<>();

	private static RedissonClient old;

	private static RedissonClient own;

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final String key = "order:" + UUID.randomUUID();

	private final LockRequest request = LockRequest.of(this.key);

	private final ApplicationContextRunner instance = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, DataRedisAutoConfiguration.class))
		.withBean(RedissonClient.class, () -> own, (definition) -> definition.setDestroyMethodName(""))
		.withPropertyValues(LongTtl.PROPERTY, "lock.namespace=" + UUID.randomUUID(), "lock.hand-over.max-time=10m",
				"lock.redisson.names=*order:*", "spring.data.redis.port=" + RedisServer.shared().port());

	@BeforeAll
	static void connect() {
		old = client();
		own = client();
	}

	@AfterAll
	static void disconnect() {
		Stream.of(old, own).forEach((client) -> client.shutdown(0, 5, TimeUnit.SECONDS));
	}

	@AfterEach
	void endThreads() {
		this.threads.shutdownNow();
	}

	@ParameterizedTest
	@EnumSource
	void oldHolderExcludesNewCallersUntilItsRelease(Kind kind) {
		RLock lock = kind.of(this.key);
		assertThat(tryLock(lock)).isTrue();
		this.instance.run((context) -> {
			assertThat(locks(context).tryExecute(this.request, (lease) -> "ran")).isEmpty();
			Future<String> waiting = this.threads
				.submit(() -> locks(context).execute(this.request.withWaitTime(PATIENCE), (lease) -> "ran"));
			await().until(() -> hasWaiter("redisson_lock__channel"));
			assertThat(waiting).isNotDone();
			lock.unlockAsync(OLD).get();
			assertThat(waiting.get()).isEqualTo("ran");
		});
	}

	@ParameterizedTest
	@EnumSource
	void newHolderExcludesOldCallersAndWakesThem(Kind kind) {
		RLock lock = kind.of(this.key);
		this.instance.run((context) -> {
			LockLease lease = locks(context).acquireDetached(this.request);
			assertThat(tryLock(lock)).isFalse();
			lease.extend(Duration.ofMinutes(20));
			CompletableFuture<Void> waiting = lock.lockAsync(10, TimeUnit.MINUTES, OLD).toCompletableFuture();
			await().until(() -> kind == Kind.SPIN || hasWaiter("redisson"));
			// It asks once more after it has subscribed
			await().during(Duration.ofMillis(300)).until(() -> !waiting.isDone());
			lease.close();
			assertThat(waiting).succeedsWithin(PATIENCE);
		});
	}

	/** Readers and writers can get in before the plain lock has its field 'mode'. */
	@ParameterizedTest
	@EnumSource(names = { "READ", "WRITE" })
	void oldCallerThatGetsIntoAHalfAcquiredLockKeepsIt(Kind kind) {
		RLock lock = kind.of(this.key);
		this.instance.run((context) -> {
			try (LockLease lease = locks(context).acquireDetached(this.request)) {
				RedisServer.shared().command("HDEL", this.key, "mode");
				assertThat(tryLock(lock)).isTrue();
				assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> lease.extend(PATIENCE));
			}
			assertThat(locks(context).tryExecute(this.request, (lease) -> "ran")).isEmpty();
			lock.unlockAsync(OLD).get();
			assertThat(RedisServer.shared().command("EXISTS", this.key)).isEqualTo(0L);
		});
	}

	@Test
	void groupOfAMultiLockIsNoticedAndKept() {
		RLock member = old.getMultiLock(this.key, List.of("a"));
		this.instance.run((context) -> assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(
				() -> locks(context).execute(this.request.withMode(LockMode.CORRECTNESS), (lease) -> tryLock(member))));
		assertThat(member.tryLock()).isFalse();
	}

	@ParameterizedTest
	@EnumSource(names = { "PLAIN", "WRITE" })
	void contendedCounterLosesNoUpdate(Kind kind) {
		AtomicInteger counter = new AtomicInteger();
		Runnable increment = () -> {
			int read = counter.get();
			RedisServer.shared().command("PING");
			counter.set(read + 1);
		};
		this.instance.run((context) -> {
			Runnable inOld = () -> {
				RLock lock = kind.of(this.key);
				lock.lock();
				try {
					increment.run();
				}
				finally {
					lock.unlock();
				}
			};
			Runnable inNew = () -> locks(context).execute(this.request.withWaitTime(PATIENCE), (lease) -> {
				increment.run();
				return true;
			});
			for (Future<?> worker : Stream.of(inOld, inNew, inOld, inNew)
				.map((call) -> this.threads.submit(() -> IntStream.range(0, 60).forEach((i) -> call.run())))
				.toList()) {
				worker.get();
			}
			assertThat(counter).hasValue(240);
		});
	}

	@Test
	void sharedLockIsRefusedWithoutAdviceToMakeItExclusive() {
		this.instance.run((context) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> locks(context).execute(this.request.withShared(true), (lease) -> "ran"))
			.withMessageContaining("Keep Redisson's read lock"));
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void callerOfOneTenantDoesNotInheritTheRLockOfAnother(LockMode mode) {
		LockRequest wanted = this.request.withMode(mode).withWaitTime(PATIENCE);
		RLock ofB = as("b", () -> old.getLock(this.key));
		assertThat(tryLock(ofB)).isTrue();
		this.instance.run((context) -> {
			LockLease first = as("a", () -> locks(context).acquireDetached(wanted));
			Future<LockLease> next = this.threads.submit(() -> as("b", () -> locks(context).acquireDetached(wanted)));
			await().until(() -> locks(context).locks().size() == 2);
			first.close();
			await().until(() -> next.isDone() || hasWaiter("redisson_lock__channel"));
			assertThat(next).isNotDone();
			ofB.unlockAsync(OLD).get();
			try (LockLease second = next.get()) {
				second.extend(PATIENCE);
				assertThat(tryLock(ofB)).isFalse();
			}
			assertThat(reports(context)).contains("NameMapper");
		});
	}

	@Test
	void rlockThatWasAwaitedForOneTenantDoesNotServeAnother() {
		RLock ofA = as("a", () -> old.getLock(this.key));
		assertThat(tryLock(ofA) && tryLock(as("b", () -> old.getLock(this.key)))).isTrue();
		LockRequest wanted = this.request.withWaitTime(PATIENCE);
		this.instance.run((context) -> {
			Future<?> first = this.threads.submit(() -> as("a", () -> locks(context).acquireDetached(wanted)));
			await().until(() -> hasWaiter("redisson_lock__channel"));
			Future<?> second = this.threads.submit(() -> as("b", () -> locks(context).acquireDetached(wanted)));
			await().pollInterval(Duration.ofMillis(5)).until(() -> locks(context).locks().size() == 2);
			first.cancel(true);
			await().pollInterval(Duration.ofMillis(5)).until(() -> locks(context).locks().size() == 1);
			ofA.unlockAsync(OLD).get();
			await().during(Duration.ofSeconds(1)).until(() -> !second.isDone());
			await().until(() -> !ofA.isLocked());
			second.cancel(true);
		});
	}

	/** As docs/guide/migration.md describes. */
	@Test
	void keyThatBeginsWithTheTenantHasTheRLockOfOldInstances() {
		assertThat(tryLock(as("b", () -> old.getLock(this.key)))).isTrue();
		this.instance.run((context) -> {
			assertThat(Stream.of("a", "b")
				.filter((each) -> as(each,
						() -> locks(context).tryExecute(LockRequest.of(each + ":" + this.key), (lease) -> "ran")
							.isPresent())))
				.containsExactly("a");
			assertThat(reports(context)).doesNotContain("NameMapper");
		});
	}

	private boolean hasWaiter(String channel) {
		return !List.of().equals(RedisServer.shared().command("PUBSUB", "CHANNELS", channel + "*" + this.key + "*"));
	}

	private static boolean tryLock(RLock lock) {
		return lock.tryLockAsync(0, 10, TimeUnit.MINUTES, OLD).toCompletableFuture().join();
	}

	private static <T> T as(String name, Supplier<T> work) {
		tenant.set(name);
		try {
			return work.get();
		}
		finally {
			tenant.remove();
		}
	}

	private static LockTemplate locks(ApplicationContext context) {
		return context.getBean(LockTemplate.class);
	}

	private static String reports(ApplicationContext context) {
		return LockMistakes.of(context).listWithSuspected().toString();
	}

	private static RedissonClient client() {
		Config config = new Config().setCodec(StringCodec.INSTANCE).setNettyThreads(2).setNameMapper(new NameMapper() {

			@Override
			public String map(String name) {
				return (tenant.get() == null || name.startsWith(tenant.get() + ":")) ? name : tenant.get() + ":" + name;
			}

			@Override
			public String unmap(String name) {
				return (tenant.get() == null) ? name : name.replaceFirst("^" + tenant.get() + ":", "");
			}

		});
		config.useSingleServer()
			.setAddress("redis://127.0.0.1:" + RedisServer.shared().port())
			.setConnectionMinimumIdleSize(2)
			.setTimeout(30_000);
		return Redisson.create(config);
	}

	enum Kind {

		PLAIN, NON_REENTRANT, FENCED, SPIN, FAIR, NON_REENTRANT_FAIR, READ, WRITE, MULTI;

		RLock of(String name) {
			return switch (this) {
				case PLAIN -> old.getLock(name);
				case NON_REENTRANT -> old.getNonReentrantLock(name);
				case FENCED -> old.getFencedLock(name);
				case SPIN -> old.getSpinLock(name);
				case FAIR -> old.getFairLock(name);
				case NON_REENTRANT_FAIR -> old.getNonReentrantFairLock(name);
				case READ -> old.getReadWriteLock(name).readLock();
				case WRITE -> old.getReadWriteLock(name).writeLock();
				case MULTI -> old.getMultiLock(old.getLock(name));
			};
		}

	}

}
