package org.lockspring.outage;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.resource.ClientResources;
import org.apache.commons.pool2.impl.GenericObjectPoolConfig;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.outage.FailoverSequence.Trait;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisSentinel;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;
import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.function.ThrowingSupplier;

/** An application that keeps taking locks, reading a large value and pushing orders. */
final class FailoverInstance implements AutoCloseable {

	static final String CATALOG = "catalog";

	private static final Duration TIMEOUT = Duration.ofSeconds(1);

	private final String name;

	private final FailoverHistory history;

	private final LettuceConnectionFactory factory;

	private final RedisLockBackend backend;

	private final LockTemplate locks;

	private final StringRedisTemplate blocking;

	private final ReactiveStringRedisTemplate reactive;

	private final List<CheckedThread> threads = new ArrayList<>();

	/** Each permit lets a writer skip a pause. */
	private final Semaphore rush = new Semaphore(0);

	private final AtomicInteger grants = new AtomicInteger();

	private volatile boolean running = true;

	FailoverInstance(String name, FailoverSequence sequence, FailoverServers servers, ClientResources resources,
			FailoverHistory history) {
		this.name = name;
		this.history = history;
		this.factory = new LettuceConnectionFactory(address(sequence, servers), client(sequence, resources));
		this.factory.setValidateConnection(sequence.has(Trait.VALIDATING));
		this.factory.start();
		LettuceConnectionFactory injected = sequence.has(Trait.PROXIED) ? LettuceFixture.scoped(this.factory)
				: this.factory;
		this.backend = new RedisLockBackend(injected, Duration.ofHours(1), name);
		this.locks = new LockTemplate(this.backend, LongTtl.settings("shop"));
		this.blocking = new StringRedisTemplate(injected);
		this.reactive = new ReactiveStringRedisTemplate(injected);
	}

	private static RedisConfiguration address(FailoverSequence sequence, FailoverServers servers) {
		if (sequence.has(Trait.SENTINEL)) {
			return new RedisSentinelConfiguration().master(RedisSentinel.MASTER_NAME)
				.sentinel(servers.sentinel().host(), servers.sentinel().port());
		}
		// Otherwise, Lettuce would ask the server for the other addresses
		return sequence.has(Trait.READ_FROM)
				? new RedisStaticMasterReplicaConfiguration(servers.master().host(), servers.master().port())
				: new RedisStandaloneConfiguration(servers.master().host(), servers.master().port());
	}

	private static LettuceClientConfiguration client(FailoverSequence sequence, ClientResources resources) {
		GenericObjectPoolConfig<StatefulConnection<?, ?>> pool = new GenericObjectPoolConfig<>();
		pool.setTestOnBorrow(true);
		var client = sequence.has(Trait.POOLED) ? LettucePoolingClientConfiguration.builder().poolConfig(pool)
				: LettuceClientConfiguration.builder();
		if (sequence.has(Trait.READ_FROM)) {
			client.readFrom(ReadFrom.REPLICA_PREFERRED);
		}
		return client.clientResources(resources)
			.commandTimeout(TIMEOUT)
			.clientOptions(ClientOptions.builder()
				.timeoutOptions(TimeoutOptions.enabled())
				.autoReconnect(!sequence.has(Trait.NO_RECONNECT))
				.build())
			.build();
	}

	/** Use a second connection, which then stays idle if there is a pool. */
	boolean pipeline() {
		return succeeds(() -> LettuceFixture.pipeline(this.factory));
	}

	void startLoad() {
		repeat(this::lock, new Semaphore(0), 40);
		// During a fault, each validation keeps all other threads waiting for its timeout
		int writers = this.factory.getValidateConnection() ? 1 : 4;
		for (int i = 0; i < 2 * writers; i++) {
			repeat(() -> {
				succeeds(() -> this.blocking.opsForValue().get(CATALOG));
				this.history.write(this::push);
			}, this.rush, 500);
		}
		for (int i = 0; i < writers; i++) {
			repeat(() -> {
				succeeds(() -> this.reactive.opsForValue().get(CATALOG).block());
				this.history.write((order) -> succeeds(
						() -> this.reactive.opsForList().rightPush(FailoverHistory.ORDERS, order).block()));
			}, this.rush, 500);
		}
	}

	private void repeat(Runnable work, Semaphore hurry, long pauseMillis) {
		CheckedThread thread = new CheckedThread(() -> {
			while (this.running) {
				work.run();
				var unused = ThrowingSupplier.of(() -> hurry.tryAcquire(pauseMillis, TimeUnit.MILLISECONDS)).get();
			}
		});
		this.threads.add(thread);
		thread.start();
	}

	/** Keep the connections busy for a while. All the time, that would cost too much. */
	void rush() {
		this.rush.release(1500);
	}

	/** Compete for a key that changes each second, because a failover orphans entries. */
	private void lock() {
		int term = this.history.term();
		try {
			this.locks.execute("job-" + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime()), (lease) -> {
				this.history.granted(this.name, term, lease.name(), owner(lease.key()));
				return this.grants.incrementAndGet();
			});
		}
		catch (LockNotAcquiredException | LockUnavailableException ex) {
			// Whether the locks recover shows in the number of grants
		}
	}

	private String owner(String key) {
		return this.locks.locks()
			.stream()
			.filter((lock) -> lock.key().equals(key))
			.map(LocalLock::owner)
			.filter(Objects::nonNull)
			.findFirst()
			.orElseThrow();
	}

	boolean push(String order) {
		return succeeds(() -> this.blocking.opsForList().rightPush(FailoverHistory.ORDERS, order));
	}

	/** During a fault, the application's commands fail in many ways. */
	private static boolean succeeds(Runnable command) {
		try {
			command.run();
			return true;
		}
		catch (RuntimeException ex) {
			return false;
		}
	}

	int grants() {
		return this.grants.get();
	}

	boolean hasReachedMaster() {
		return this.history.hasReachedMaster(this.name, this.history.term());
	}

	void reset() {
		this.factory.resetConnection();
	}

	boolean hasOwnConnection() {
		Object found = this.backend;
		for (String field : List.of("commands", "spare", "open", "connection")) {
			found = (found != null) ? ReflectionTestUtils.getField(found, field) : null;
		}
		return found != null && !((RedisChannelHandler<?, ?>) found).isClosed();
	}

	void stopLoad() {
		this.running = false;
		this.rush.release(this.threads.size());
		this.threads.forEach(CheckedThread::assertSucceeds);
	}

	@Override
	public void close() {
		try {
			stopLoad();
		}
		finally {
			this.locks.close();
			this.backend.close();
			this.factory.destroy();
		}
	}

}
