package org.lockspring.internal.redisson;

import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.assumption.LockMistakes;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.NamedLockListener;
import org.redisson.api.RedissonClient;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/**
 * Adds an RLock to the locks of a template, and reports what that cannot protect. The
 * template needs this object as a participant, and the backends from {@link #addTo}.
 */
public final class RedissonLocks implements LeaseParticipant, NamedLockListener, AopInfrastructureBean {

	private static final String REWRITE = "Rewrite all code that uses an RLock of this name in the same version";

	private final Executor blocking = threads();

	private final RedissonClient client;

	private final RedissonNames names;

	private final LockMistakes mistakes;

	public RedissonLocks(RedissonClient client, String namespace, String prefix, LockMistakes mistakes) {
		this.client = client;
		this.names = new RedissonNames(namespace, prefix);
		this.mistakes = mistakes;
	}

	/** Idle threads end, so the pool needs no shutdown. */
	private static Executor threads() {
		ThreadPoolTaskExecutor pool = new ThreadPoolTaskExecutor();
		pool.setThreadNamePrefix("lock-redisson-");
		pool.setDaemon(true);
		pool.setCorePoolSize(8);
		pool.setAllowCoreThreadTimeOut(true);
		pool.setKeepAliveSeconds(1);
		pool.initialize();
		return pool;
	}

	public LockBackends addTo(LockBackends backends) {
		LockBackend efficiency = addTo(backends.efficiency());
		return new LockBackends(efficiency, Objects.equals(backends.efficiency(), backends.correctness()) ? efficiency
				: addTo(backends.correctness()));
	}

	private @Nullable LockBackend addTo(@Nullable LockBackend store) {
		return (store != null) ? new RedissonBackend(store, this.client, this.names, this.blocking) : null;
	}

	@Override
	public void acquiring(LockRequest request) {
		if (request.permits() > 1) {
			this.mistakes.suspect(subject(request),
					"lock.redisson.compatible does not share permits with Redisson's semaphores, so old instances "
							+ "are not counted",
					"If old instances use a semaphore for this work, keep it until none is left");
		}
		if (isHeldByCurrentThread(request.key())) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"this thread holds the RLock of the same name, so it would wait for itself "
							+ "(lock.redisson.compatible)",
					REWRITE);
		}
	}

	@Override
	public void holding(String key, String name) {
		throw new InvalidLockDefinitionException("lock.redisson.compatible",
				"a named lock (NamedLocks) has no RLock, so it would not exclude old instances",
				"Use named locks after the deployment, when you have removed the property");
	}

	private boolean isHeldByCurrentThread(String key) {
		try {
			return this.client.getLock(this.names.ofKey(key)).isHeldByCurrentThread();
		}
		catch (RuntimeException ex) {
			// The acquisition reports the failure, or waits for Redis to return
			LogFactory.getLog(RedissonLocks.class).debug("The holder of an RLock is unknown", ex);
			return false;
		}
	}

	@Override
	public Consumer<LeaseEvent> observe(LockRequest request, String backend) {
		Thread caller = Thread.currentThread();
		return this.names.observe(request).andThen((event) -> {
			if (event == LeaseEvent.RENEWING && caller.getState() != Thread.State.RUNNABLE) {
				this.blocking.execute(() -> checkWait(caller, request));
			}
		});
	}

	/** Only the stack shows that Redisson waits, and it does not show for which name. */
	private void checkWait(Thread caller, LockRequest request) {
		if (Stream.of(caller.getStackTrace())
			.anyMatch((frame) -> frame.getClassName().equals("org.redisson.RedissonLock")
					&& frame.getMethodName().matches("lock|tryLock"))) {
			this.mistakes.suspect(subject(request),
					"a thread waits for an RLock while it holds this lock. If both have the same name, the thread "
							+ "waits for itself (lock.redisson.compatible)",
					REWRITE);
		}
	}

	/** A key may be user input, and each subject is remembered. */
	private static String subject(LockRequest request) {
		return request.caller().isEmpty() ? "LockTemplate" : request.caller();
	}

}
