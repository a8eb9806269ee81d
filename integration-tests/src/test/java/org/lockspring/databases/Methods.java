package org.lockspring.databases;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;

import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Annotated methods that run whatever a test passes to them. */
class Methods {

	/** Work for a method whose test is only about the lock. */
	static final Runnable NOTHING = () -> {
	};

	@Transactional
	@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, waitTime = "0s")
	void now(String key, Runnable work) {
		work.run();
	}

	@Transactional
	@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, waitTime = "5m")
	void waiting(String key, Runnable work) {
		work.run();
	}

	@Transactional
	@DistributedLock(key = "{#first, #second}", mode = LockMode.CORRECTNESS, waitTime = "5m")
	void waitingForBoth(String first, String second, Runnable work) {
		work.run();
	}

	@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, waitTime = "0s", onBusy = OnBusy.SKIP)
	void skipIfBusy(String key, Runnable work) {
		work.run();
	}

	@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, waitTime = "1200ms", onBusy = OnBusy.SKIP)
	void skipAfterWait(String key, Runnable work) {
		work.run();
	}

	/** Spring applies the timeout to each statement, in place of its query timeout. */
	@Transactional(timeout = 300)
	@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, waitTime = "0s", onBusy = OnBusy.SKIP)
	void skipIfBusyWithTimeout(String key, Runnable work) {
		work.run();
	}

	@Transactional(timeout = 300)
	@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, waitTime = "1s")
	void waitBrieflyWithTimeout(String key, Runnable work) {
		work.run();
	}

	@Transactional(timeout = 300)
	@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, waitTime = "5m")
	void waitingWithTimeout(String key, Runnable work) {
		work.run();
	}

	@Transactional(propagation = Propagation.REQUIRES_NEW)
	void inNewTransaction(Runnable work) {
		work.run();
	}

	@Transactional(propagation = Propagation.NOT_SUPPORTED)
	void withoutTransaction(Runnable work) {
		work.run();
	}

	@DistributedLock(key = "daily:#{#key}", mode = LockMode.CORRECTNESS, once = "@daily")
	void daily(String key, Runnable work) {
		work.run();
	}

	@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, once = "forever")
	void once(String key, Runnable work) {
		work.run();
	}

}
