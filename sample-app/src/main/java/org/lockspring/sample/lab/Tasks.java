package org.lockspring.sample.lab;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.data.redis.core.StringRedisTemplate;

/**
 * The work of the instances in the experiments. The page shows these methods.
 */
class Tasks {

	private final Accounts accounts;

	private final CountDownLatch pause;

	private final StringRedisTemplate redis;

	private long count;

	Tasks(Accounts accounts, CountDownLatch pause, StringRedisTemplate redis) {
		this.accounts = accounts;
		this.pause = pause;
		this.redis = redis;
	}

	@DistributedLock(key = "account:#{#id}", mode = LockMode.EFFICIENCY)
	public void depositInEfficiency(String id) throws InterruptedException {
		long balance = this.accounts.balance(id);
		this.pause.await(); // the process is stopped here
		this.accounts.storeAtOnce(id, balance + 50);
	}

	@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
	public void depositInCorrectness(String id) throws InterruptedException {
		long balance = this.accounts.balance(id);
		this.pause.await(); // the process is stopped here
		this.accounts.store(id, balance + 50);
	}

	@DistributedLock(key = "#{#key}")
	public long count(String key) {
		return ++this.count; // only one caller at a time
	}

	public void lockWithoutLibrary(String key) {
		if (Boolean.TRUE.equals(this.redis.opsForValue().setIfAbsent(key, "locked", Duration.ofSeconds(10)))) {
			this.redis.delete(key); // after the work
		}
	}

	@DistributedLock(key = "#{#key}", ttl = "10s", waitTime = "0s") // also one attempt
	public void lockWithLibrary(String key) {
	}

}
