package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.micrometer.observation.ObservationRegistry;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockLostEvent;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.ManagedLease;
import org.lockspring.leader.LeaderElection;
import org.lockspring.leader.LeadershipGrantedEvent;
import org.lockspring.leader.LeadershipRevokedEvent;
import org.lockspring.observation.LockObservations;
import reactor.core.scheduler.Schedulers;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.scheduling.annotation.EnableScheduling;

import static org.awaitility.Awaitility.await;

/**
 * Holds locks and leaderships on several stores, while it occupies all that an
 * application shares with the library. Each argument is the name of a store and its
 * properties.
 */
final class BusyApplicationProgram {

	private static final Duration TTL = Duration.ofSeconds(6);

	private static final boolean VIRTUAL_THREADS = Runtime.version().feature() >= 21;

	/** More than any pool of this program has threads. */
	private static final int MANY = 12;

	/** A starved caller can keep a connection or a lock of these clients. */
	private static final Set<String> SHARED_CLIENTS = Set.of("jedis", "mongodb", "etcd", "zookeeper");

	private static final CountDownLatch end = new CountDownLatch(1);

	private static volatile boolean busy;

	private BusyApplicationProgram() {
	}

	public static void main(String[] args) throws Exception {
		Thread.currentThread().setUncaughtExceptionHandler((main, ex) -> {
			ex.printStackTrace();
			Runtime.getRuntime().halt(1);
		});
		List<Holder> holders = Stream.of(args).map(Holder::new).toList();
		for (Holder holder : holders) {
			holder.begin();
		}
		busy = true;
		for (Holder holder : holders) {
			holder.occupyItsContext();
		}
		occupyTheJvm(holders);
		holders.forEach(Holder::waitInVain);
		Thread.sleep(TTL.multipliedBy(3).toMillis());
		holders.forEach(Holder::report);
		end.countDown();
		for (Holder holder : holders) {
			holder.close();
		}
		System.out.println("THREADS " + threadsOfTheLibrary());
		System.exit(0);
	}

	static List<String> threadsOfTheLibrary() {
		return Thread.getAllStackTraces()
			.keySet()
			.stream()
			.map(Thread::getName)
			.filter((name) -> name.matches("(lock|leader)-.*"))
			.toList();
	}

	private static void occupyTheJvm(List<Holder> holders) {
		occupy(CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, Runnable::run));
		CompletableFuture<Boolean> unanswered = new CompletableFuture<>();
		var unused = unanswered.whenComplete((result, timeout) -> block());
		unused = unanswered.orTimeout(1, TimeUnit.MILLISECONDS);
		occupy(ForkJoinPool.commonPool());
		Stream.of(Schedulers.parallel(), Schedulers.single(), Schedulers.boundedElastic())
			.forEach((scheduler) -> occupy(scheduler::schedule));
		if (VIRTUAL_THREADS) {
			Executor virtual = new VirtualThreadTaskExecutor();
			virtual.execute(() -> {
				// They starve with their requests under way
				holders.forEach((holder) -> holder.callOn(virtual));
				virtual.execute(() -> {
					while (end.getCount() > 0) {
						Thread.onSpinWait();
					}
				});
			});
		}
	}

	private static void occupy(Executor executor) {
		for (int i = 0; i < MANY; i++) {
			executor.execute(BusyApplicationProgram::block);
		}
	}

	private static void block() {
		try {
			end.await();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/** One application context, with one store. */
	private static final class Holder {

		private final String store;

		private final ConfigurableApplicationContext context;

		private final LockTemplate locks;

		private final LeaderElection election;

		private final List<LockLease> leases = new ArrayList<>();

		private final List<AutoCloseable> borrowed = new ArrayList<>();

		private volatile boolean timedOut;

		Holder(String argument) {
			String[] words = argument.split(" ", -1);
			this.store = words[0];
			this.context = new SpringApplicationBuilder(Application.class).sources(connections(argument))
				.web(WebApplicationType.NONE)
				.bannerMode(Banner.Mode.OFF)
				.properties("lock.namespace=" + UUID.randomUUID(), "lock.ttl=" + TTL,
						"spring.threads.virtual.enabled=true", "lock.tables.initialize=always",
						"spring.datasource.hikari.maximum-pool-size=2", "spring.data.redis.jedis.pool.max-active=2",
						"spring.data.redis.lettuce.pool.max-active=4")
				.properties(Arrays.copyOfRange(words, 1, words.length))
				.run();
			this.locks = this.context.getBean(LockTemplate.class);
			this.election = new LeaderElection(LockRequest.of("jobs"), this.locks, this.context);
		}

		private static Class<?>[] connections(String properties) {
			return Map
				.of("spring.datasource", Sql.class, "spring.data.redis", Redis.class, "jedis", DedicatedJedis.class,
						"mongodb", Mongo.class)
				.entrySet()
				.stream()
				.filter((entry) -> properties.contains(entry.getKey()))
				.map(Map.Entry::getValue)
				.toArray(Class<?>[]::new);
		}

		void begin() {
			LockRequest patient = LockRequest.of("efficiency").withWaitTime(Duration.ofMinutes(1));
			this.leases.add(this.locks.acquireDetached(patient));
			this.leases.add(this.locks.acquireDetached(patient.withKey("correctness").withMode(LockMode.CORRECTNESS)));
			if (this.context.getBean(LockBackends.class).efficiency().supportsSharedLocks()) {
				this.leases.add(this.locks.acquireDetached(patient.withKey("reader").withShared(true)));
			}
			this.election.start();
			await().atMost(Duration.ofMinutes(1)).until(this.election::isLeader);
		}

		void occupyItsContext() throws Exception {
			occupy(this.context.getBean("applicationTaskExecutor", Executor.class));
			occupy(this.context.getBean("taskScheduler", Executor.class));
			for (DataSource pool : this.context.getBeanProvider(DataSource.class)) {
				this.borrowed.addAll(List.of(pool.getConnection(), pool.getConnection()));
			}
			if (this.context.containsBean("redisConnectionFactory")) {
				RedisConnectionFactory pool = this.context.getBean("redisConnectionFactory",
						RedisConnectionFactory.class);
				occupy((task) -> new Thread(() -> {
					try (RedisConnection connection = pool.getConnection()) {
						connection.openPipeline();
						task.run();
					}
				}).start());
			}
			// Each loss blocks a listener, a callback and an observer
			for (int i = 0; i < MANY; i++) {
				LockLease lease = this.locks.acquireDetached(LockRequest.of("lost:" + i).withAutoRenew(false));
				((ManagedLease) lease).loss().thenRun(BusyApplicationProgram::block);
				// With Lettuce, the response arrives on the event loop
				new Thread(this.locks.acquireDetached(LockRequest.of("released:" + i))::close).start();
			}
		}

		void callOn(Executor threads) {
			for (int i = 0; i < MANY && !SHARED_CLIENTS.contains(this.store); i++) {
				String key = "other:" + i;
				threads.execute(() -> this.locks.tryExecute(LockRequest.of(key), (lease) -> true));
			}
		}

		void waitInVain() {
			LockRequest held = LockRequest.of("efficiency").withWaitTime(Duration.ofMillis(100));
			new Thread(() -> this.timedOut = this.locks.tryExecute(held, (lease) -> true).isEmpty()).start();
		}

		void report() {
			List<String> faults = new ArrayList<>();
			this.leases.stream()
				.filter((lease) -> !lease.isValid())
				.forEach((lease) -> faults.add("lost " + lease.key()));
			if (!this.election.isLeader()) {
				faults.add("lost the leadership");
			}
			if (!this.timedOut) {
				faults.add("missed a deadline");
			}
			if (this.context.getBean(Application.class).losses.get() == 0) {
				faults.add("reported no loss");
			}
			if (faults.isEmpty()) {
				Stream.concat(this.leases.stream().map(LockLease::key), Stream.of("leader:jobs"))
					.filter((key) -> !this.locks.isLocked(key))
					.forEach((key) -> faults.add("has no entry for " + key));
			}
			System.out.println("RESULT " + this.store + " " + faults);
		}

		void close() throws Exception {
			for (AutoCloseable connection : this.borrowed) {
				connection.close();
			}
			this.leases.forEach(LockLease::close);
			this.election.stop();
			this.context.close();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableScheduling
	@ImportAutoConfiguration({ TaskExecutionAutoConfiguration.class, TaskSchedulingAutoConfiguration.class,
			LockAutoConfiguration.class })
	static class Application {

		private final AtomicInteger losses = new AtomicInteger();

		@EventListener(LockLostEvent.class)
		void lost() {
			this.losses.incrementAndGet();
			block();
		}

		/** As it does not return, a lost leadership cannot be regained. */
		@EventListener({ LeadershipGrantedEvent.class, LeadershipRevokedEvent.class })
		void leadershipChanged() {
			block();
		}

		@Bean
		LockObservations observations() {
			ObservationRegistry registry = ObservationRegistry.create();
			registry.observationConfig().observationFilter((stopped) -> {
				if (busy && !stopped.getName().equals("lock.acquire")) {
					block();
				}
				return stopped;
			}).observationHandler((started) -> true);
			return new LockObservations(registry, null);
		}

	}

	@ImportAutoConfiguration(DataSourceAutoConfiguration.class)
	static class Sql {

	}

	@ImportAutoConfiguration(DataRedisAutoConfiguration.class)
	static class Redis {

	}

	static class DedicatedJedis {

		@Bean(defaultCandidate = false)
		@LockRedisConnectionFactory
		JedisConnectionFactory lockConnections(@Value("${spring.data.redis.port}") int port) {
			return new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", port),
					JedisClientConfiguration.builder().usePooling().build());
		}

	}

	static class Mongo {

		@Bean
		SimpleMongoClientDatabaseFactory database(@Value("${uri}") String uri) {
			return new SimpleMongoClientDatabaseFactory(uri);
		}

	}

}
