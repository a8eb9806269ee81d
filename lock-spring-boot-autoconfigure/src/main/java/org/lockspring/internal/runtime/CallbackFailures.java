package org.lockspring.internal.runtime;

import java.time.Duration;

import org.lockspring.core.LeaseParticipant;
import org.lockspring.internal.DefaultWait;
import org.lockspring.internal.FailureListener;
import org.lockspring.internal.delivery.Delivery;
import org.lockspring.internal.transaction.TransactionState;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Tells a committed transaction about the locks that fail in its callbacks, and lets them
 * wait in a listener, whose next delivery would repeat the commit.
 */
public record CallbackFailures() implements LeaseParticipant, FailureListener, DefaultWait, AopInfrastructureBean {

	@Override
	public Duration leastWaitTime() {
		return (Delivery.current() != null && TransactionState.isAfterCommit()) ? Delivery.LONGEST_WAIT : Duration.ZERO;
	}

	@Override
	public void failed(RuntimeException failure) {
		TransactionState.lockFailed(failure);
	}

}
