package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;

import org.redisson.api.RFencedLock;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * Redisson with one server, without its watchdog, which would cost it more.
 */
final class Redisson implements Contestant {

	private final RedissonClient client;

	private final long ttl;

	private final boolean fenced;

	private final BiFunction<RedissonClient, String, RLock> locks;

	Redisson(int port, Duration ttl, boolean fenced) {
		this(port, ttl, fenced, RedissonClient::getLock);
	}

	private Redisson(int port, Duration ttl, boolean fenced, BiFunction<RedissonClient, String, RLock> locks) {
		Config config = new Config();
		config.useSingleServer().setAddress("redis://127.0.0.1:" + port);
		this.client = org.redisson.Redisson.create(config);
		this.ttl = ttl.toMillis();
		this.fenced = fenced;
		this.locks = locks;
	}

	RedissonClient client() {
		return this.client;
	}

	static Redisson reader(int port, Duration ttl) {
		return new Redisson(port, ttl, false, (client, key) -> client.getReadWriteLock(key).readLock());
	}

	@Override
	public void locked(String key, Runnable body) {
		long wait = Contestants.WAIT.toMillis();
		if (this.fenced) {
			fenced(key, (token) -> body.run());
			return;
		}
		RLock lock = this.locks.apply(this.client, key);
		try {
			Contestant.require(lock.tryLock(wait, this.ttl, TimeUnit.MILLISECONDS), "busy");
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
		body.run();
		lock.unlock();
	}

	/** Run a body with the token of an {@link RFencedLock}. */
	void fenced(String key, LongConsumer body) {
		RFencedLock lock = this.client.getFencedLock(key);
		Long token = lock.tryLockAndGetToken(Contestants.WAIT.toMillis(), this.ttl, TimeUnit.MILLISECONDS);
		Contestant.require(token != null, "busy");
		body.accept(token);
		lock.unlock();
	}

	@Override
	public String entry(String key) {
		return key;
	}

	@Override
	public void close() {
		this.client.shutdown();
	}

}
