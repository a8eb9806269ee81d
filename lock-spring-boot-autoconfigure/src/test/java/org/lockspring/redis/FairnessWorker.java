package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.springframework.data.redis.core.StringRedisTemplate;

/**
 * One of several programs whose threads all want one lock. It counts its turns: how often
 * it gets the lock after another program.
 */
final class FairnessWorker {

	static final String READY = "READY";

	static final String DONE = "DONE";

	static final String STOP = "test:stop";

	static final String INSIDE = "test:inside";

	static final String OVERLAPS = "test:overlaps";

	static final String TURNS = "test:turns";

	private static final String LAST = "test:last";

	private static final int THREADS = 8;

	private final StringRedisTemplate redis;

	private final LockTemplate template;

	private final LockRequest request;

	private final String id = String.valueOf(ProcessHandle.current().pid());

	private volatile boolean stopped;

	private FairnessWorker(RedisDriver.Process process, LockMode mode) {
		this.redis = new StringRedisTemplate(process.connections());
		this.template = new LockTemplate(process.backend(), LongTtl.settings("app"));
		this.request = LockRequest.of("k").withMode(mode).withWaitTime(Duration.ofMinutes(2));
	}

	public static void main(String[] args) throws InterruptedException {
		try (RedisDriver.Process process = RedisDriver.LETTUCE.process(Integer.parseInt(args[0]))) {
			new FairnessWorker(process, LockMode.valueOf(args[1])).run();
		}
	}

	private void run() throws InterruptedException {
		List<CheckedThread> threads = new ArrayList<>();
		for (int i = 0; i < THREADS; i++) {
			threads.add(new CheckedThread(this::compete));
		}
		threads.forEach(Thread::start);
		System.out.println(READY);
		while (!this.redis.hasKey(STOP)) {
			Thread.sleep(10);
		}
		this.stopped = true;
		threads.forEach(CheckedThread::assertSucceeds);
		this.template.close();
		System.out.println(DONE);
	}

	private void compete() {
		while (!this.stopped) {
			this.template.execute(this.request, (lease) -> {
				Long inside = this.redis.opsForValue().increment(INSIDE);
				if (inside == null || inside != 1) {
					this.redis.opsForValue().increment(OVERLAPS);
				}
				if (!this.id.equals(this.redis.opsForValue().getAndSet(LAST, this.id))) {
					this.redis.opsForHash().increment(TURNS, this.id, 1);
				}
				return this.redis.opsForValue().decrement(INSIDE);
			});
		}
	}

}
