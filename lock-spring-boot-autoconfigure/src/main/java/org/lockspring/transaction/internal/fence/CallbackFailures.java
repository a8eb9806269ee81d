package org.lockspring.transaction.internal.fence;

import java.time.Duration;

import org.lockspring.core.internal.hook.CompletedCaller;
import org.lockspring.core.internal.hook.DefaultWait;
import org.lockspring.core.internal.hook.FailureListener;
import org.lockspring.transaction.internal.TransactionState;
import org.lockspring.transaction.internal.TransactionWatcher;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Tells a committed transaction about the locks that fail in its callbacks, and lets them
 * wait for a caller whose next attempt would repeat the commit.
 */
public record CallbackFailures() implements FailureListener, DefaultWait, CompletedCaller, AopInfrastructureBean {

	@Override
	public Duration leastWaitTime() {
		TransactionState state = TransactionState.current();
		return state.watcher()
			.filter((watcher) -> state.isAfterCommit())
			.map(TransactionWatcher::waitAfterCommit)
			.orElse(Duration.ZERO);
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
