package org.lockspring.benchmarks;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.redisson.api.RLock;

/** One call of a {@link Feature}. It never waits for a lock. */
interface Operation {

	/** Run the body if the call is granted. */
	void attempt(Runnable body);

	/** Return an operation that counts as granted if its answer is right. */
	static Operation query(BooleanSupplier right) {
		return (body) -> {
			if (right.getAsBoolean()) {
				body.run();
			}
		};
	}

	static Operation of(Supplier<? extends Lock> locks) {
		return (body) -> {
			Lock lock = locks.get();
			if (lock.tryLock()) {
				body.run();
				lock.unlock();
			}
		};
	}

	/** Return an operation with a lock of Redisson, without its watchdog. */
	static Operation leased(Supplier<RLock> locks) {
		return (body) -> {
			RLock lock = locks.get();
			try {
				if (lock.tryLock(0, Contestants.TTL.toMillis(), TimeUnit.MILLISECONDS)) {
					body.run();
					lock.unlock();
				}
			}
			catch (InterruptedException ex) {
				throw new IllegalStateException(ex);
			}
		};
	}

	static Operation of(LockProvider provider, String key) {
		return (body) -> lock(provider, key, Contestants.TTL).ifPresent((lock) -> {
			body.run();
			lock.unlock();
		});
	}

	static Optional<SimpleLock> lock(LockProvider provider, String key, Duration ttl) {
		return provider.lock(new LockConfiguration(Instant.now(), key, ttl, Duration.ZERO));
	}

	static Operation of(LockTemplate template, LockRequest request) {
		return (body) -> template.tryExecute(request, (lease) -> run(body));
	}

	static Operation of(LockTemplate template, List<String> keys) {
		List<LockRequest> requests = keys.stream().map(LockRequest::of).toList();
		return (body) -> template.executeAll(requests, (lease) -> run(body));
	}

	/** Run a body for a callback that needs a result. */
	static boolean run(Runnable body) {
		body.run();
		return true;
	}

	/** Return this operation with some work before its body. */
	default Operation doing(Runnable work) {
		return (body) -> attempt(() -> {
			work.run();
			body.run();
		});
	}

}
