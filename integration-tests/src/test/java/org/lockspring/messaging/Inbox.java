package org.lockspring.messaging;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LeaseParticipant;

import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The work that the listeners of {@link ListenerContract} store, and its faults. */
class Inbox {

	static final String STALLED = "A listener has stalled";

	/** What the listeners of the queues {@code script} and {@code script-batch} do. */
	static final Map<String, Runnable> scripts = new ConcurrentHashMap<>();

	private static final Set<String> failedOnce = ConcurrentHashMap.newKeySet();

	private final JdbcTemplate jdbc;

	private final boolean stalls;

	Inbox(JdbcTemplate jdbc, Environment environment) {
		this.jdbc = jdbc;
		this.stalls = environment.containsProperty("stalls");
	}

	static void runScript(String id) {
		scripts.get(id).run();
	}

	public void store(String id) {
		this.jdbc.update("INSERT INTO work VALUES (?)", id);
		if (id.endsWith("poison") || (id.endsWith("flaky") && failedOnce.add(id))) {
			throw new IllegalStateException("The work has failed");
		}
	}

	/** Stay before the commit, in the instance that will be killed. */
	public void linger(String id) {
		if (this.stalls && id.endsWith("second")) {
			System.out.println(STALLED + ": " + id);
			while (!Thread.currentThread().isInterrupted()) {
				LockSupport.park();
			}
		}
	}

	@DistributedLock(key = "#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
	public String storeOnce(String id) {
		store(id);
		linger(id);
		return "stored " + id;
	}

	@DistributedLock(key = "skip:#{#id}", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
	public void storeOrSkip(String id) {
		store(id);
	}

	@DistributedLock(key = "#{#id}", mode = LockMode.CORRECTNESS)
	@Transactional
	public void storeLocked(String id) {
		store(id);
	}

	@DistributedLock(key = "job:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
	public void runOnce(String id, Runnable work) {
		work.run();
	}

	@Transactional(propagation = Propagation.REQUIRES_NEW)
	public void audit(String id) {
		store(id);
	}

	@DistributedLock(key = "#{#id}", mode = LockMode.CORRECTNESS, waitTime = "0s")
	@Transactional(propagation = Propagation.REQUIRES_NEW)
	public void storeWithoutWaiting(String id) {
		store(id);
	}

	@Transactional
	public void inTransaction(Runnable work) {
		work.run();
	}

	@Transactional
	public void storeAndThen(String id, Runnable callback) {
		store(id);
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				callback.run();
			}

		});
	}

	/** Counts the deliveries of each message, by the requests for its lock. */
	static class Attempts implements LeaseParticipant {

		private static final Map<String, AtomicInteger> byKey = new ConcurrentHashMap<>();

		static int of(String key) {
			return byKey.computeIfAbsent(key, (absent) -> new AtomicInteger()).get();
		}

		@Override
		public void acquiring(LockRequest request) {
			byKey.computeIfAbsent(request.key(), (absent) -> new AtomicInteger()).incrementAndGet();
		}

	}

}
