package org.lockspring.redis;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

/** Locked methods whose results are cached in Redis. */
@Tag("extended")
@UsesServer("redis")
class RedisCachingTests {

	private static final int CALLERS = 12;

	private final RedisServer server = RedisServer.shared();

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
		.withPropertyValues("spring.application.name=shop")
		.withBean(LettuceConnectionFactory.class,
				() -> new LettuceConnectionFactory(this.server.host(), this.server.port()))
		.withUserConfiguration(Caches.class, Computation.class);

	@BeforeEach
	void emptyCaches() {
		this.server.flush();
	}

	@Test
	void callersThatMissTogetherComputeOnceAndHitsNeedNoLock() {
		this.application.withUserConfiguration(Prices.class, PriceLoader.class)
			.withPropertyValues("lock.on-mistake=fail")
			.run((context) -> {
				Prices prices = context.getBean(Prices.class);
				Computation computation = context.getBean(Computation.class);
				callTogether(() -> assertThat(prices.of("eu")).isEqualTo("eu 1"));
				assertThat(prices.of("eu")).isEqualTo("eu 1");
				assertThat(computation.runs).hasValue(1);
				assertThat(computation.locks).hasValue(CALLERS);
				assertThat(reports(context)).isEmpty();
			});
	}

	@Test
	void onlyAsynchronousWritesUnderALockStopTheStart() {
		this.application.withUserConfiguration(Prices.class, PriceLoader.class, Counter.class, LateWrites.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("2 mistakes",
						"LateWrites#put: the Redis cache 'late' is written asynchronously", "LateWrites#evict: ",
						"@Bean RedisCacheManagerBuilderCustomizer"));
	}

	@Test
	void writerOfTheApplicationIsAWarning() {
		this.application
			.withBean("own", RedisCacheManager.class,
					() -> RedisCacheManager.builder(mock(RedisCacheWriter.class)).build())
			.withBean(OwnWrites.class)
			.run((context) -> assertThat(reports(context)).singleElement().asString().contains("an unknown writer"));
	}

	@Test
	void counterWithImmediateWritesLosesNoUpdate() {
		this.application.withBean(Counter.class).run((context) -> {
			Cache cache = context.getBean("cacheManager", CacheManager.class).getCache("counter");
			cache.put("n", 0);
			callTogether(() -> {
				for (int i = 0; i < 20; i++) {
					context.getBean(Counter.class).increment(cache);
				}
			});
			assertThat(cache.get("n", Integer.class)).isEqualTo(20 * CALLERS);
		});
	}

	private static List<String> reports(ApplicationContext context) {
		return LockMistakes.of(context).listWithSuspected().stream().map((mistake) -> mistake.statement()).toList();
	}

	private static void callTogether(Runnable call) throws Exception {
		ExecutorService callers = Executors.newFixedThreadPool(CALLERS);
		try {
			for (Future<Object> result : callers.invokeAll(Collections.nCopies(CALLERS, Executors.callable(call)))) {
				result.get();
			}
		}
		finally {
			callers.shutdownNow();
		}
	}

	@EnableCaching
	static class Caches {

		@Bean
		@Primary
		RedisCacheManager defaultCaches(RedisConnectionFactory redis) {
			return RedisCacheManager.create(redis);
		}

		@Bean
		RedisCacheManager cacheManager(RedisConnectionFactory redis) {
			return RedisCacheManager.builder(RedisCacheWriter.create(redis, (writer) -> writer.immediateWrites()))
				.build();
		}

	}

	/** Ends when all callers have missed, and ask for the lock. */
	static class Computation implements LeaseParticipant {

		final AtomicInteger locks = new AtomicInteger();

		final AtomicInteger runs = new AtomicInteger();

		@Override
		public Consumer<LeaseEvent> observe(LockRequest request, String backend) {
			this.locks.incrementAndGet();
			return null;
		}

		String run(String market) {
			await().until(() -> this.locks.get() >= CALLERS);
			return market + " " + this.runs.incrementAndGet();
		}

	}

	static class Prices {

		private final PriceLoader loader;

		Prices(PriceLoader loader) {
			this.loader = loader;
		}

		@Cacheable(cacheNames = "prices", unless = "true")
		public String of(String market) {
			return this.loader.load(market);
		}

	}

	static class PriceLoader {

		private final Computation computation;

		PriceLoader(Computation computation) {
			this.computation = computation;
		}

		@DistributedLock(key = "prices:#{#market}", waitTime = "30s")
		@Cacheable(cacheNames = "prices", sync = true)
		public String load(String market) {
			return this.computation.run(market);
		}

	}

	static class Counter {

		@DistributedLock(key = "counter", waitTime = "30s")
		@CachePut(cacheNames = "counter", key = "'n'", cacheManager = "cacheManager")
		public int increment(Cache cache) {
			return cache.get("n", Integer.class) + 1;
		}

		@DistributedLock("counter")
		@CacheEvict(cacheNames = "counter", beforeInvocation = true)
		public void reset() {
		}

	}

	static class LateWrites {

		@DistributedLock("late")
		@CachePut("late")
		public int put() {
			return 1;
		}

		@DistributedLock("late")
		@CacheEvict("late")
		public void evict() {
		}

	}

	static class OwnWrites {

		@DistributedLock("own")
		@CacheEvict(cacheNames = "own", cacheManager = "own")
		public void evict() {
		}

	}

}
