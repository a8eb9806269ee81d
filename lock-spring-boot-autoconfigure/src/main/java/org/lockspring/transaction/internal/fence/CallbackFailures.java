package org.lockspring.transaction.internal.fence;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.internal.hook.CompletedCaller;
import org.lockspring.core.internal.hook.DefaultWait;
import org.lockspring.core.internal.hook.FailureListener;
import org.lockspring.transaction.internal.TransactionState;
import org.lockspring.transaction.internal.TransactionWatcher;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Tells a committed transaction about the locks that fail in its callbacks. Lets a lock
 * wait in a callback, where Spring would only log its refusal, and for a caller whose
 * next attempt would repeat a commit.
 */
public record CallbackFailures() implements FailureListener, DefaultWait, CompletedCaller, AopInfrastructureBean {

	private static final Set<LeaseEvent> ENDS_OF_A_WAIT = EnumSet.of(LeaseEvent.ACQUIRED, LeaseEvent.BUSY,
			LeaseEvent.UNAVAILABLE);

	@Override
	public Duration leastWaitTime() {
		TransactionState state = TransactionState.current();
		boolean callback = !state.completed().isEmpty();
		return state.watcher()
			.filter((watcher) -> callback || watcher.hasCommitted())
			.map(TransactionWatcher::remainingWait)
			.orElse(callback ? BRIEF : Duration.ZERO);
	}

	@Override
	public @Nullable Consumer<LeaseEvent> observe(LockRequest request, String backend) {
		TransactionWatcher watcher = TransactionState.current().watcher().orElse(null);
		if (watcher == null) {
			return null;
		}
		long since = System.nanoTime();
		AtomicBoolean waiting = new AtomicBoolean(true);
		return (event) -> {
			if (ENDS_OF_A_WAIT.contains(event) && waiting.getAndSet(false)) {
				watcher.waited(since);
			}
		};
	}

	@Override
	public boolean isLockedInCallback() {
		// A lock that the transaction has kept is released in a callback too
		return TransactionState.current().isCompleted() && TransactionState.current().isLockedInCallback();
	}

	@Override
	public void failed(RuntimeException failure) {
		TransactionState.current().lockFailed(failure);
	}

}
